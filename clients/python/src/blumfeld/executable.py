"""Finds the broker: the one in `BLUMFELD_EXECUTABLE`, or the executable or the script of this package."""

import os
import shutil
import sys
import tempfile
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from .errors import BlumfeldError

__tracebackhide__ = True  # pytest shows the line of the caller instead

VARIABLE = "BLUMFELD_EXECUTABLE"
CACHE = "LOCALAPPDATA" if sys.platform == "win32" else "XDG_CACHE_HOME"
SCRIPTS = (".cjs", ".js", ".mjs")
LIBATOMIC = "libatomic.so.1"
INSTEAD = f"set {VARIABLE} to build/bin/main.cjs of a built checkout, which needs Node.js"


def command_of(skipped_programs: Collection[str] = ()) -> list[str]:
    """Returns the first arguments of a command line that runs Blumfeld."""
    name = os.environ.get(VARIABLE, "")
    for program in _find_programs(name) if name else []:
        if program not in skipped_programs:
            # The PATH of Windows cannot run scripts, and a copied script may not be executable.
            return _with_node(program) if program.endswith(SCRIPTS) else [program]

    script = _packaged_file("blumfeld.cjs")
    return [str(packaged())] if script is None else _with_node(str(script))


def _find_programs(name: str) -> list[str]:
    if Path(name).is_file():
        return [name]

    programs = [program for folder in os.get_exec_path() if (program := shutil.which(name, path=folder or "."))]
    if not programs:
        raise BlumfeldError(f"{VARIABLE} names {name}, which is neither a file nor a command in the PATH", "missing")
    return programs


def _with_node(script: str) -> list[str]:
    if shutil.which("node") is None:
        raise BlumfeldError(f"node is not in the PATH; install Node.js 26.10 or newer, which {script} needs", "missing")
    return ["node", script]


def packaged() -> Path:
    """Unpacks the executable of this installation once for all processes of the user, and returns its path."""
    archive, facts = _archive()
    folder = f"{facts['version']}-{facts['sha256'][:16]}"
    name = "blumfeld.exe" if sys.platform == "win32" else "blumfeld"
    refusals = []
    for cache in (_user_cache, _temporary_cache):
        try:
            path = cache() / folder / name
            if not _is_complete(path, facts):
                path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
                with _alone(path.parent):
                    if not _is_complete(path, facts):
                        _unpack(archive, path, facts["sha256"])
            _copy_libatomic(archive.with_name(LIBATOMIC), path.with_name(LIBATOMIC))
            return path
        except OSError as error:
            refusals.append(str(error))
    raise BlumfeldError(
        f"the executable cannot be unpacked ({'; '.join(refusals)}); "
        f"set {CACHE} to a folder that you can write to, and that can contain programs",
        "unavailable",
    )


def _packaged_file(name: str) -> Path | None:
    """A wheel contains either an executable, or a script for the systems that have no executable."""
    from importlib.util import find_spec

    spec = find_spec("blumfeld_executable")
    places = (spec.submodule_search_locations or []) if spec is not None else []
    return next((Path(place, name) for place in places if Path(place, name).is_file()), None)


def _archive() -> tuple[Path, dict[str, str]]:
    """Returns the compressed executable of this installation, with its version, hash and size."""
    archive = _packaged_file("blumfeld.xz")
    if archive is not None:
        lines = archive.with_suffix(".properties").read_text(encoding="utf-8").splitlines()
        pairs = [line.partition("=") for line in lines if not line.startswith("#")]
        return archive, {name.strip(): value.strip() for name, _, value in pairs}
    import platform

    raise BlumfeldError(
        f"this installation of blumfeld has no executable for {platform.system()} on {platform.machine()}; {INSTEAD}",
        "missing",
    )


def _user_cache() -> Path:
    if os.environ.get(CACHE):
        return Path(os.environ[CACHE], "blumfeld")
    try:
        home = Path.home()
    except RuntimeError as error:
        # A container may run with the id of an unknown user.
        raise FileNotFoundError(str(error)) from error
    usual = {"win32": home / "AppData" / "Local", "darwin": home / "Library" / "Caches"}
    return usual.get(sys.platform, home / ".cache") / "blumfeld"


def _temporary_cache() -> Path:
    """A folder for users whose home directory is read-only. Other users can write to its parent."""
    if sys.platform == "win32":
        return Path(tempfile.gettempdir(), "blumfeld")
    path = Path(tempfile.gettempdir(), f"blumfeld-{os.getuid()}")
    path.mkdir(mode=0o700, exist_ok=True)
    state = path.lstat()
    if path.is_symlink() or state.st_uid != os.getuid() or state.st_mode & 0o022:
        raise BlumfeldError(f"{path} belongs to another user, or others can write to it; remove it", "conflict")
    return path


def _is_complete(path: Path, facts: Mapping[str, str]) -> bool:
    # Its hash was checked before it got this name, so that later starts need not read the whole file.
    return os.access(path, os.X_OK) and path.stat().st_size == int(facts["size"])


def _copy_libatomic(source: Path, path: Path) -> None:
    """The executable for Linux loads this library from its own folder, because few images have it."""
    if not source.is_file():
        return
    content = source.read_bytes()
    if path.is_file() and path.read_bytes() == content:
        return

    with _alone(path.parent):
        part = path.with_suffix(".part")
        part.write_bytes(content)
        part.replace(path)


@contextmanager
def _alone(folder: Path) -> Iterator[None]:
    """Lets one of several test workers unpack, while the others wait. Without locks, each of them unpacks."""
    if sys.platform == "win32":
        yield
        return
    import fcntl

    with (folder / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _unpack(archive: Path, path: Path, sha256: str) -> None:
    import hashlib

    try:
        import lzma
    except ImportError:
        raise BlumfeldError(f"this Python was built without lzma; {INSTEAD}", "missing") from None
    digest = hashlib.sha256()
    handle, temporary = tempfile.mkstemp(dir=path.parent)
    try:
        with os.fdopen(handle, "wb") as unpacked, lzma.open(archive) as packed, suppress(lzma.LZMAError, EOFError):
            Path(temporary).chmod(0o700)
            # False also on a file system that is mounted with noexec.
            if not os.access(temporary, os.X_OK):
                raise PermissionError(f"{path.parent} cannot contain programs")
            while piece := packed.read(1 << 20):
                digest.update(piece)
                unpacked.write(piece)
        if digest.hexdigest() != sha256:
            raise BlumfeldError(f"{archive} is damaged; install blumfeld again", "invalid")
        try:
            Path(temporary).replace(path)
        except PermissionError:
            # On Windows, another process already runs the same file.
            if not path.is_file():
                raise
    finally:
        Path(temporary).unlink(missing_ok=True)
