"""The errors that end the program, with their exit codes."""


class CommandError(Exception):
    exit_code = 2


class RejectedError(CommandError):
    exit_code = 1


class UnavailableError(CommandError):
    exit_code = 3
