"""Java programs as tests run them: they live for seconds and share two cores, so they must start quickly.

Most of a broker's start is loading and linking classes. The JVM can keep the result in a file between processes (the AOT
cache of JEP 483). The file lies beside the jars. A broker writes it at a clean shutdown, once for each Kafka and JVM."""

import functools
import hashlib
import pathlib
import shutil
import subprocess

from tests.end_to_end import kafka_jars
from tests.support.process import temporary_directory

_FLAGS = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Djava.awt.headless=true"]
# Java 25 can confuse the call adapters in its cache, and then prints warnings among a program's output.
_FLAGS += ["-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching"]
_TIMEOUT = 300  # seconds


def class_file(version):
    jars = kafka_jars.get(version)
    program = pathlib.Path(shutil.which(kafka_jars.java())).resolve()
    return jars / f"classes-{int(program.stat().st_mtime)}.aot"


@functools.cache
def _temporary_files():
    """A killed JVM leaves the native libraries of its codecs behind."""
    return f"-Djava.io.tmpdir={temporary_directory('mirrorpid-jvm-')}"


def command(version, *flags, classes=None, patches=None):
    """The beginning of a command line: options and Kafka's jars, behind them a directory of other classes.
    The classes in the directory `patches` replace Kafka's own."""
    # The same order each time: the JVM takes the shared classes for this very class path, or one that goes on after it.
    path = sorted(map(str, kafka_jars.get(version).glob("*.jar"))) + ([str(classes)] if classes else [])
    shared = [f"-XX:AOTCache={class_file(version)}"] if class_file(version).exists() else []
    if patches:
        path, shared = [str(patches), *path], []
    return [kafka_jars.java(), *flags, *_FLAGS, _temporary_files(), *shared, "-cp", ":".join(path)]


@functools.lru_cache(maxsize=None)
def compile_class(version, source, *profiles):
    """Compiles a program that is one file, unless the jars' folder has it from an earlier run; the directory with its
    classes."""
    jars = kafka_jars.get(version, *profiles)
    compiler = shutil.which(pathlib.Path(kafka_jars.java()).with_name("javac"))
    if not compiler:
        raise kafka_jars.Unavailable(source.stem, "javac is not installed")
    digest = hashlib.sha256(class_file(version).name.encode() + source.read_bytes()).hexdigest()[:12]
    directory = jars / "programs" / f"{source.stem}-{digest}"
    directory.parent.mkdir(exist_ok=True)
    with kafka_jars.lock(directory.with_name(f"{source.stem}.lock")):
        if not directory.exists():
            unfinished = directory.with_name(f"{source.stem}.unfinished")
            shutil.rmtree(unfinished, ignore_errors=True)
            subprocess.run([compiler, "-cp", f"{jars}/*", "-d", unfinished, source], check=True, timeout=_TIMEOUT)
            unfinished.rename(directory)
    return directory


def run(version, source, *arguments):
    """Compiles and runs a program that is one file; what it prints."""
    program = [*command(version, "-Xmx256m", classes=compile_class(version, source)), source.stem]
    done = subprocess.run(
        [*program, *map(str, arguments)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=_TIMEOUT
    )
    if done.returncode != 0:
        raise AssertionError(f"{source.name} {arguments}: exit code {done.returncode}\n{done.stderr[-4000:]}")
    return done.stdout
