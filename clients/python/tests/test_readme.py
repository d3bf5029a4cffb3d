from __future__ import annotations

import re
from pathlib import Path

import pytest


@pytest.mark.only_with_blumfeld
def test_examples_work(pytester: pytest.Pytester) -> None:
    pytest.importorskip("aiokafka")
    readme = Path(__file__).parents[1].joinpath("README.md").read_text(encoding="utf-8")
    examples = re.findall(r"```python\n(.*?)```", readme, re.DOTALL)
    pytester.makepyfile(**{f"test_{number}": example for number, example in enumerate(examples)})
    # The example without pytest runs when pytest imports it.
    pytester.runpytest_subprocess().assert_outcomes(passed=4)
    assert len(examples) == 4
