"""Builds the wheel with flit, and adds the broker for this machine, unless pip has `-C executable=none`."""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from flit_core import buildapi

build_editable = buildapi.build_editable
build_sdist = buildapi.build_sdist
prepare_metadata_for_build_wheel = buildapi.prepare_metadata_for_build_wheel

INSTALLER = Path(__file__).resolve().parents[2] / "install.mjs"


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    if (config_settings or {}).get("executable") == "none":
        return buildapi.build_wheel(wheel_directory)
    node = shutil.which("node")
    if node is None:
        sys.exit("blumfeld: node is not in the PATH; install Node.js 20.19, or 22.3 or newer, which builds the broker")
    if not INSTALLER.is_file():
        sys.exit(f"blumfeld: {INSTALLER} is missing; install from a whole checkout, with pip 21.3 or newer")
    with tempfile.TemporaryDirectory() as folder:
        pure = buildapi.build_wheel(folder)
        if subprocess.run([node, str(INSTALLER), "python", folder, sys.executable]).returncode != 0:
            sys.exit("blumfeld: the broker was not built; see above")
        # If there is no wheel with an executable, the installer has added the JavaScript to flit's wheel.
        wheel = next((path for path in Path(folder).iterdir() if path.name != pure), Path(folder, pure))
        shutil.copy(wheel, wheel_directory)
        return wheel.name
