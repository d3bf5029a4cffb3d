"""Builds the wheel with flit, and adds the broker for this machine, unless pip has `-C executable=none`."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path

from flit_core import buildapi

build_editable = buildapi.build_editable
build_sdist = buildapi.build_sdist

INSTALLER = Path(__file__).resolve().parents[2] / "install.mjs"


def _is_without_broker(config_settings):
    return (config_settings or {}).get("executable") == "none"


def _installer():
    node = shutil.which("node")
    if node is None:
        sys.exit("blumfeld: node is not in the PATH; install Node.js 26.10 or newer, which builds the broker")
    if not INSTALLER.is_file():
        sys.exit(f"blumfeld: {INSTALLER} is missing; install from a whole checkout")
    if subprocess.run([node, str(INSTALLER.with_name("check-node.cjs"))]).returncode != 0:
        sys.exit(1)
    return [node, str(INSTALLER), "python"]


@contextmanager
def _with_build_version():
    """Enters a copy of the project whose version names the commit. pip keeps a package that has the same version."""
    version = subprocess.check_output([*_installer(), "--version"], text=True).strip()
    project = Path.cwd()
    with tempfile.TemporaryDirectory() as copy:
        shutil.copytree("src", Path(copy, "src"))
        for name in ("pyproject.toml", "README.md"):
            shutil.copy(name, copy)
        module = Path(copy, "src/blumfeld/__init__.py")
        module.write_bytes(re.sub(rb'(?<=__version__ = ")[^"]+', version.encode(), module.read_bytes()))
        os.chdir(copy)
        try:
            yield
        finally:
            os.chdir(project)


def prepare_metadata_for_build_wheel(metadata_directory, config_settings=None):
    folder = str(Path(metadata_directory).resolve())
    if _is_without_broker(config_settings):
        return buildapi.prepare_metadata_for_build_wheel(folder)
    with _with_build_version():
        return buildapi.prepare_metadata_for_build_wheel(folder)


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    if _is_without_broker(config_settings):
        return buildapi.build_wheel(wheel_directory)
    with tempfile.TemporaryDirectory() as folder:
        with _with_build_version():
            pure = buildapi.build_wheel(folder)
        if subprocess.run([*_installer(), folder, sys.executable]).returncode != 0:
            sys.exit("blumfeld: the broker was not built; see above")
        # If there is no wheel with an executable, the installer has added the JavaScript to flit's wheel.
        wheel = next((path for path in Path(folder).glob("blumfeld*.whl") if path.name != pure), Path(folder, pure))
        shutil.copy(wheel, wheel_directory)
        return wheel.name
