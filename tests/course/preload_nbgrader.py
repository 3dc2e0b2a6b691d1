"""The fork server's imports for nbgrader's commands.

They include none of our packages, because a course may use another copy of them, or lack them.
"""

import warnings
from importlib import import_module

from alembic.script import ScriptDirectory
from sqlalchemy.orm import configure_mappers

warnings.simplefilter("ignore")
for name in ("nbgrader.apps", "sqlalchemy.dialects.sqlite", "pytest", "click", "rich.console"):
    import_module(name)
import_module("tests.course.fixed_secret")
configure_mappers()

# For each new gradebook, nbgrader would get this from another process, which imports nbgrader again.
migrations = ScriptDirectory(import_module("nbgrader.dbutil").ALEMBIC_DIR)
import_module("nbgrader.api").get_alembic_version = migrations.get_current_head
