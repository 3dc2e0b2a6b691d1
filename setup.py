"""Two build steps that pyproject.toml cannot express. All other settings are in that file."""

import re
import shutil
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.egg_info import egg_info

LINKED_FILES = ("LICENSE", "pyproject.toml")
RELATIVE_LINK = re.compile(r"(!?)\[([^\]]*)\]\((?!\w+:|#)([^)]+)\)")


class BuildWithMetadata(build_py):
    """A build that does not rely on the symbolic links in `autograder/_metadata/`.

    By default, Git on Windows checks out a link as a text file that contains the link's target.
    """

    def run(self) -> None:
        """Build the packages, then replace each link's copy with the top-level file."""
        super().run()
        for copy in Path(self.build_lib, "autograder", "_metadata").glob("*"):
            if copy.name in LINKED_FILES:
                shutil.copyfile(copy.name, copy)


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
    setup(cmdclass={"build_py": BuildWithMetadata, "egg_info": MetadataForPyPI})
