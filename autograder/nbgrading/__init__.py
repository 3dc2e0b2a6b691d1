"""The package that a stored `nbgrader_config.py` of 6d18388 or dedae34 imports.

nbgrader ignores a configuration file whose import fails, and would then run submissions without a sandbox.
"""
