import hashlib
import lzma
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from blumfeld import BlumfeldError
from blumfeld.executable import command_of

CONTENT = b"#!/bin/sh\necho blumfeld\n"


@pytest.fixture
def package(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A package with an executable, as in the wheels for a platform."""
    package = tmp_path / "site" / "blumfeld_executable"
    package.mkdir(parents=True)
    (package / "blumfeld.xz").write_bytes(lzma.compress(CONTENT))
    facts = {"version": "0.1.0", "sha256": hashlib.sha256(CONTENT).hexdigest(), "size": len(CONTENT)}
    (package / "blumfeld.properties").write_text("".join(f"{name}={value}\n" for name, value in facts.items()))
    monkeypatch.syspath_prepend(package.parent)
    monkeypatch.delenv("BLUMFELD_EXECUTABLE", raising=False)
    for variable in ("XDG_CACHE_HOME", "LOCALAPPDATA", "HOME"):
        monkeypatch.setenv(variable, str(tmp_path / "cache"))
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    return package


def test_unpacks_once(package: Path, tmp_path: Path) -> None:
    with ThreadPoolExecutor(4) as threads:
        paths = set(threads.map(lambda _: command_of()[0], range(8)))
    (path,) = map(Path, paths)
    assert path.read_bytes() == CONTENT
    assert os.access(path, os.X_OK)
    assert path.is_relative_to(tmp_path / "cache")
    (package / "blumfeld.xz").write_bytes(b"no longer read")
    assert command_of() == [str(path)]
    assert {one.name for one in path.parent.iterdir()} <= {path.name, ".lock"}


def test_keeps_libatomic_beside_the_executable(package: Path) -> None:
    (package / "libatomic.so.1").write_bytes(b"library")
    library = Path(command_of()[0]).with_name("libatomic.so.1")
    assert library.read_bytes() == b"library"
    library.write_bytes(b"")
    command_of()
    assert library.read_bytes() == b"library"


@pytest.mark.parametrize("archive", [lzma.compress(CONTENT.upper()), lzma.compress(CONTENT)[:40], b"", b"text"])
def test_refuses_a_damaged_archive(package: Path, tmp_path: Path, archive: bytes) -> None:
    (package / "blumfeld.xz").write_bytes(archive)
    with pytest.raises(BlumfeldError, match=r"blumfeld\.xz is damaged; install blumfeld again"):
        command_of()
    assert [one.name for one in (tmp_path / "cache").rglob("*") if one.is_file()] in ([], [".lock"])


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has other permissions")
def test_uses_the_temporary_folder_without_a_cache(package: Path, tmp_path: Path) -> None:
    (tmp_path / "cache").write_text("a file is as little use as a read-only folder, also for root")
    path = Path(command_of()[0])
    assert path.is_relative_to(tmp_path / f"blumfeld-{os.getuid()}")
    # Another user could have replaced the executable.
    path.parents[1].chmod(0o777)
    with pytest.raises(BlumfeldError, match="others can write to it"):
        command_of()


def test_names_the_variable_without_an_executable(package: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (package / "blumfeld.xz").unlink()
    with pytest.raises(BlumfeldError, match="set BLUMFELD_EXECUTABLE to"):
        command_of()
    script = package / "main.cjs"
    script.touch()
    monkeypatch.setenv("BLUMFELD_EXECUTABLE", str(script))
    assert command_of() == ["node", str(script)]


def test_runs_the_packaged_script_with_node(package: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    script = (package / "blumfeld.xz").rename(package / "blumfeld.cjs")
    assert command_of() == ["node", str(script)]
    monkeypatch.setenv("PATH", str(package))
    with pytest.raises(BlumfeldError, match=r"node is not in the PATH; install Node\.js 26"):
        command_of()


@pytest.mark.skipif(sys.platform == "win32", reason="the programs are shell scripts")
@pytest.mark.parametrize(
    ("executable", "folders", "result"),
    [
        ("", ["pip", "npm"], (0, b"blumfeld\n")),
        ("blumfeld", ["pip"], (0, b"blumfeld\n")),
        ("blumfeld", ["pip", "npm"], (7, b"two words\n")),
    ],
)
def test_the_command_runs_a_broker_and_never_only_itself(
    package: Path, tmp_path: Path, executable: str, folders: list[str], result: tuple[int, bytes]
) -> None:
    for folder, script in {"pip": f'exec "{sys.executable}" -m blumfeld "$@"', "npm": 'echo "$1"; exit 7'}.items():
        program = tmp_path / folder / "blumfeld"
        program.parent.mkdir()
        program.write_text(f"#!/bin/sh\n{script}\n")
        program.chmod(0o755)
    environment = {
        **os.environ,
        "BLUMFELD_EXECUTABLE": executable,
        "PATH": os.pathsep.join(str(tmp_path / folder) for folder in folders),
        "PYTHONPATH": os.pathsep.join(sys.path),
    }

    process = subprocess.run(["blumfeld", "two words"], env=environment, stdout=subprocess.PIPE, timeout=60)
    assert (process.returncode, process.stdout) == result
