import re
from pathlib import Path

import pytest


@pytest.mark.only_with_blumfeld
def test_examples_work(pytester: pytest.Pytester) -> None:
    pytest.importorskip("aiokafka")
    root = Path(__file__).parents[3]
    pages = [root / "clients/python/README.md", root / "docs/reference/python.md"]
    text = "".join(page.read_text(encoding="utf-8") for page in pages)
    examples = re.findall(r"```python[^\n]*\n(.*?)```", text, re.DOTALL)
    pytester.makepyfile(**{f"test_{number}": example for number, example in enumerate(examples)})
    # The example without pytest runs when pytest imports it.
    pytester.runpytest_subprocess().assert_outcomes(passed=6)
    assert len(examples) == 5
