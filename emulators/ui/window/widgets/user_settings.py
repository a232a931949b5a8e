"""The user's settings, such as the theme, which are stored between starts of the window."""

from __future__ import annotations

import os

from PyQt6.QtCore import QSettings

from emulators.ui.window.widgets.theme import THEME_NAMES

SETTINGS_VARIABLE = "EMULATORS_SETTINGS"
"""The environment variable that names a settings file to use instead of the user's."""


def open_settings() -> QSettings:
    """Return the user's settings, after copying in any that only the first release has stored."""
    path = os.environ.get(SETTINGS_VARIABLE)
    if path:
        return QSettings(path, QSettings.Format.IniFormat)
    settings = _open_user_file("teaching-distributed-systems", "window")
    legacy_settings = _open_user_file("distributed-systems", "emulators")
    missing_keys = set(legacy_settings.allKeys()) - set(settings.allKeys())
    for key in missing_keys:
        settings.setValue(key, legacy_settings.value(key))
    return settings


def read_theme_name() -> str:
    """Return the name of the color theme that the user chose last, or that of the default."""
    return str(open_settings().value("theme", THEME_NAMES[0]))


def _open_user_file(folder: str, file_name: str) -> QSettings:
    return QSettings(QSettings.Format.IniFormat, QSettings.Scope.UserScope, folder, file_name)
