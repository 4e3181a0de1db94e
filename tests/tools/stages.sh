# shellcheck shell=bash
# Named stages for .ci/run and tests/run. The stage NAME is the function `stage_NAME`.
#
# A stage names what it leaves out in lines that begin with "NOT RUN: ", or with "OPTIONAL: " if CI does not need it
# either. The summary repeats them. If one script calls the other, only the outer one prints a summary.

is_outer=false lanes=
if [ -z "${RAZZ_STAGE_RESULTS-}" ]; then
    is_outer=true
    RAZZ_STAGE_RESULTS=$(mktemp -d)
    export RAZZ_STAGE_RESULTS
    : >"$RAZZ_STAGE_RESULTS/list"
fi

# The tests start Python hundreds of times. A shim in shell, as pyenv has, takes longer than what it starts.
if shim=$(command -v python3) && [ "$(head -c 2 "$shim")" = '#!' ]; then
    PATH=$(dirname "$(python3 -c 'import sys; print(sys.executable)')"):$PATH
fi

# CI builds everything once, and an incremental build takes longer the first time. So does one with more codegen units
# than cores, because each unit optimises its own copies of inline functions.
[ "${CI-}" != true ] || export CARGO_INCREMENTAL=0 CARGO_PROFILE_OPTIMISED_CODEGEN_UNITS=2

# is_incomplete OUTPUT: whether a stage has left out a required check.
is_incomplete() {
    local allowed='^$'
    [ "${RAZZ_SHARED_OPTIONAL-}" != 1 ] || allowed='\.\./shared|recorded hands'
    grep '^NOT RUN: ' "$1" | grep -Ev "$allowed" >/dev/null
}

# run_stage NAME IS_LIVE: runs a stage, and records its result. The output comes as it is written, or at the end.
run_stage() {
    local output=$RAZZ_STAGE_RESULTS/$1.log began=$SECONDS result=ok
    echo "==> $1"
    # In the background, because bash ignores `set -e` in a command whose result is tested.
    if $2; then
        { "stage_$1" 2>&1 | tee "$output"; } &
    else
        "stage_$1" >"$output" 2>&1 &
    fi
    wait $! || result=FAILED
    if [ $result = ok ] && is_incomplete "$output"; then result=incomplete; fi
    $2 || printf '\n==> the output of %s\n%s\n' "$1" "$(cat "$output")"
    echo "==> $1: $result"
    echo "$1 $result $((SECONDS - began))" >>"$RAZZ_STAGE_RESULTS/list"
}

# Starts a command in a process group of its own, so that a signal to this script can stop all its processes.
start_lane() {
    set -m
    (
        set +m
        if declare -F "$1" >/dev/null; then "$@"; else exec "$@"; fi
    ) </dev/null &
    set +m
    lanes="$lanes $!"
}

wait_for_lanes() {
    local job
    for job in $lanes; do wait "$job"; done
    lanes=
}

run_in_order() {
    local name
    for name in $1; do run_stage "$name" "$2"; done
}

# run_lanes "A B" "C": runs A and then B, beside C. A failed stage stops no other. The first lane prints as it runs.
# Never test the result of this function: that would turn `set -e` off in the stages. Ask `all_passed`.
run_lanes() {
    local lane is_live=true
    for lane in "$@"; do
        [ -n "$lane" ] || continue
        start_lane run_in_order "$lane" $is_live
        is_live=false
    done
    wait_for_lanes
}

# Those of these stages that the variable `chosen` has.
among() {
    local name
    for name in "$@"; do
        [[ " ${chosen-} " != *" $name "* ]] || printf '%s ' "$name"
    done
}

all_passed() {
    ! grep -q ' FAILED ' "$RAZZ_STAGE_RESULTS/list"
}

# needs WHAT TOOL...: ends the stage if a tool is missing.
needs() {
    local tool
    for tool in "${@:2}"; do
        command -v "$tool" >/dev/null || { echo "NOT RUN: $1, because $tool is not installed" && exit; }
    done
}

# Why tests of Rust and Node have failed. A CI service may keep only the end of the output.
print_causes() {
    grep -E -A 9 "^thread .* panicked at |^test at " | cut -c 1-400 | sed -n '1,44s/^/    /p'
}

print_summary() {
    local name result seconds lines
    printf '\n==> summary\n'
    while read -r name result seconds; do
        printf '%-12s %-10s %3d:%02d\n' "$name" "$result" $((seconds / 60)) $((seconds % 60))
        lines='^(NOT RUN|OPTIONAL): '
        [ "$result" != FAILED ] || lines=$lines'|^(FAILED|PROBLEM|[^ :]+:[0-9]+): |^test .* FAILED$'
        grep -E "$lines" "$RAZZ_STAGE_RESULTS/$name.log" | sed 's/^/    /' || true
        [ "$result" != FAILED ] || print_causes <"$RAZZ_STAGE_RESULTS/$name.log" || true
    done <"$RAZZ_STAGE_RESULTS/list"
    for name in ${chosen-}; do
        grep -q "^$name " "$RAZZ_STAGE_RESULTS/list" || printf '%-12s not finished\n' "$name"
    done
    printf '%-23s %3d:%02d\n' total $((SECONDS / 60)) $((SECONDS % 60))
}

# The exit trap. With `is_strict=true`, an incomplete stage is an error. It calls `clean_up`, if the script has one.
end_stages() {
    local code=$? job
    for job in $lanes; do kill -- "-$job" 2>/dev/null || true; done
    wait
    if declare -F clean_up >/dev/null; then clean_up; fi
    all_passed || [ "$code" -ne 0 ] || code=1
    $is_outer || exit "$code"
    [ ! -s "$RAZZ_STAGE_RESULTS/list" ] || print_summary
    if ${is_strict-false} && grep -q ' incomplete ' "$RAZZ_STAGE_RESULTS/list"; then
        echo "With CI=true, each line with NOT RUN is an error."
        code=1
    fi
    rm -rf "$RAZZ_STAGE_RESULTS"
    exit "$code"
}
trap end_stages EXIT
trap 'exit 130' INT TERM HUP
