import pytest

from blumfeld import _uses_other_kafka

pytest_plugins = ["pytester"]


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "only_with_blumfeld: needs Blumfeld, but gets no error that says so in time")


def pytest_runtest_setup(item: pytest.Item) -> None:
    if _uses_other_kafka() and item.get_closest_marker("only_with_blumfeld") is not None:
        pytest.skip("needs Blumfeld")
