"""The build steps that pyproject.toml cannot express. All other settings are in that file."""

import re
import shutil
import sys
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.egg_info import egg_info
from setuptools.command.sdist import sdist

sys.path.insert(0, str(Path(__file__).parent))
from autograder.course.lab_files import SAVED_WORK_DIR, files_with_work, is_public

LABS = Path("labs")
LINKED_FILES = ("LICENSE", "pyproject.toml")
RELATIVE_LINK = re.compile(r"(!?)\[([^\]]*)\]\((?!\w+:|#)([^)]+)\)")


class Build(build_py):
    """A build that includes no solution, and does not rely on the links in `autograder/_metadata/`.

    By default, Git on Windows checks out a link as a text file that contains the link's target.
    """

    def run(self) -> None:
        """Build the packages, then replace each link's copy with the top-level file."""
        if not self.editable_mode:
            require_unsolved()
            shutil.rmtree(Path(self.build_lib, LABS), ignore_errors=True)  # of an earlier build
        super().run()
        for copy in Path(self.build_lib, "autograder", "_metadata").glob("*"):
            if copy.name in LINKED_FILES:
                shutil.copyfile(copy.name, copy)

    def find_package_modules(self, package: str, package_dir: str) -> list[tuple[str, str, str]]:
        """Return a package's modules, without those that somebody added to `labs/`."""
        found = super().find_package_modules(package, package_dir)
        return [module for module in found if is_public(Path(module[2]))]

    def find_data_files(self, package: str, src_dir: str) -> list[str]:
        """Return a package's other files, without those that somebody added to `labs/`."""
        return [file for file in super().find_data_files(package, src_dir) if is_public(Path(file))]


class SourceArchive(sdist):
    """A source distribution that includes no solution. `Build` selects its files."""

    def run(self) -> None:
        """Check the labs, then write the archive."""
        require_unsolved()
        super().run()


def require_unsolved() -> None:
    """Exit if somebody has worked in `labs/`."""
    for file in files_with_work(LABS):
        sys.exit(
            f"{file} has been edited, so the package might contain a solution. To work in this clone, "
            "use `pip install -e .`. Otherwise run `autograder stubs`, which moves your work to "
            f"{SAVED_WORK_DIR}/."
        )


class MetadataForPyPI(egg_info):
    """Metadata whose description works on PyPI, where the README's relative links would break."""

    def run(self) -> None:
        """Rewrite the description, then write the metadata."""
        metadata = self.distribution.metadata
        repository = (metadata.project_urls or {}).get("Repository", "")
        metadata.long_description = description(
            metadata.get_long_description(), repository, metadata.get_name(), metadata.get_version()
        )
        super().run()


def description(readme: str, repository: str, name: str, version: str) -> str:
    """Point relative links at this version's files, or keep only their text if there is no address."""
    if not repository:
        return RELATIVE_LINK.sub(lambda link: f"*({link[2]})*" if link[1] else link[2], readme)
    if "+" in version:
        revision = version.partition("+g")[2] or "HEAD"
    else:  # a release, which is installed by name
        revision, readme = f"v{version}", readme.replace(f"git+{repository}", name)

    def absolute(link: re.Match[str]) -> str:
        image, text, path = link.groups()
        return f"{image}[{text}]({repository}/{'raw' if image else 'blob'}/{revision}/{path})"

    return RELATIVE_LINK.sub(absolute, readme)


if __name__ == "__main__":
    setup(cmdclass={"build_py": Build, "egg_info": MetadataForPyPI, "sdist": SourceArchive})
