"""Checks the arguments that a type checker would catch. No message includes a value, which may be a token."""

from collections.abc import Callable
from decimal import Decimal
from functools import wraps
from inspect import iscoroutinefunction, signature
from numbers import Real
from os import PathLike
from typing import Any, TypeVar, cast
from warnings import warn

F = TypeVar("F", bound=Callable[..., Any])

NEEDS_ASYNC_CLIENT = "expected a plain function. An async function needs AsyncClient"
MAX_SECONDS = 86_400


def wrong_type(name: str, expected: str, value: object) -> TypeError:
    return TypeError(f"{name}: expected {expected}, got {type(value).__name__}")


def seconds(name: str, value: object) -> float:
    """Checks the time limit in the argument `name`, and returns it as a plain number."""
    if not isinstance(value, Real | Decimal):
        raise wrong_type(name, "a number of seconds", value)

    number = value if isinstance(value, int) else float(value)
    if not 0 < number <= MAX_SECONDS:
        raise ValueError(f"{name} must be above 0 and at most {MAX_SECONDS} seconds, not {value}")
    return number


def wrong_token(name: str, expected: str, value: object) -> TypeError:
    advice = "Use razz.read_text(path) for a file, or .decode() for bytes"
    return TypeError(f"{wrong_type(name, expected, value)}. {advice}")


def check_token(token: object, *, can_await: bool) -> None:
    is_awaitable = can_await and hasattr(token, "__await__")
    is_accepted = token is None or isinstance(token, str) or callable(token) or is_awaitable
    if not is_accepted:
        raise wrong_token("token", "a str, or a function that returns one", token)
    if iscoroutinefunction(token) and not can_await:
        raise TypeError(f"token: {NEEDS_ASYNC_CLIENT}")


def check_callback(name: str, callback: object, *, can_await: bool) -> None:
    if callback and not callable(callback):
        raise wrong_type(name, "a function", callback)
    if iscoroutinefunction(callback) and not can_await:
        # This is not an error, because calls work without the callback.
        warn(f"{name} will never run: {NEEDS_ASYNC_CLIENT}", RuntimeWarning, stacklevel=2)


def check_path(name: str, path: object) -> None:
    if not isinstance(path, str | PathLike):
        raise wrong_type(name, "the path of a file, as a str or Path", path)


def lists_parameters(function: F) -> F:
    """Decorates a method, so that the error for an unknown or misplaced argument lists the right ones."""

    def call(*arguments: object, **keywords: object) -> Any:
        try:
            return function(*arguments, **keywords)
        except TypeError as error:
            # Binding fails only if the arguments caused the error, and not the method's body.
            expected = signature(function)
            try:
                expected.bind(*arguments, **keywords)
            except TypeError:
                _self, *parameters = expected.parameters.values()
                names = (f"{each.name}=" if each.kind == each.KEYWORD_ONLY else each.name for each in parameters)
                raise TypeError(f"{error}. It takes: {', '.join(names)}") from None
            raise

    async def call_async(*arguments: object, **keywords: object) -> Any:
        return await call(*arguments, **keywords)

    wrapper = call_async if iscoroutinefunction(function) else call
    return cast(F, wraps(function)(wrapper))
