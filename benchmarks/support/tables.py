"""Prints the results of the benchmarks as Markdown."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence


def print_table(title: str, headers: Sequence[str], rows: Iterable[Sequence[str]]) -> None:
    """Print a Markdown table under a heading."""
    lines = [_format_row(headers), _format_row(["---"] * len(headers))]
    lines.extend(_format_row(row) for row in rows)
    print(f"\n### {title}\n")
    print("\n".join(lines), flush=True)


def _format_row(cells: Sequence[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def print_rates(title: str, rates_by_row: Mapping[str, Mapping[str, float]], baseline: str) -> None:
    """Print a table of rates, followed in each row by their ratios to the rate of the baseline.

    Each row maps the same candidates to their rates. `baseline` names one of these candidates.
    """
    candidates = list(next(iter(rates_by_row.values())))
    compared_candidates = [name for name in candidates if name != baseline]
    rows = []
    for label, rates in rates_by_row.items():
        rate_cells = [f"{rates[name]:,.0f}" for name in candidates]
        ratio_cells = [f"{rates[name] / rates[baseline]:.2f}" for name in compared_candidates]
        rows.append([label, *rate_cells, *ratio_cells])
    ratio_headers = [f"{name} / {baseline}" for name in compared_candidates]
    print_table(title, ["", *candidates, *ratio_headers], rows)


def print_result(text: str) -> None:
    """Print the summary of a benchmark, in the form in which README.md quotes it."""
    print(f"\nResult: {text}", flush=True)


def format_share(count: int, total: int) -> str:
    """Format a count as a share of a total, as in ``3 of 4 (75%)``. The percentage rounds down."""
    if total == 0:
        return "0 of 0"
    return f"{count} of {total} ({100 * count // total}%)"
