"""The rules of tidy.py that need the graph of all includes: no cycles, and nothing reaches what it must not know.

A tree maps the name of each file to its text.
"""

import graphlib
import os
import re

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.M)
# A library is in libs/<name>, or in libs/<group>/<name>.
LIBRARY = re.compile(r"libs/(?:\w+/)??(\w+)(?=/(?:src|include|nemesis|transcript)/)")
SOURCE_ROOT = re.compile(r"libs/(\w+/)??\w+/src|(tools|tests|bench)/\w+")
PUBLIC_ROOT = re.compile(r"(libs/[\w/]+)/include/etcdpp/\w+")


def libraries(names):
    """The folder of each library that has one of these files."""
    return {found[1]: found[0] for found in map(LIBRARY.match, names) if found}


def is_test(name):
    return bool(re.search(r"_test\.cc$|_testing\.(h|cc)$|/test_\w+\.(h|cc)$", name))


def included_files(tree, homes, name):
    """The files of the tree that this file includes."""
    root = SOURCE_ROOT.match(name)
    for mark, path in INCLUDE.findall(tree[name]):
        if mark == '"':
            folders = [os.path.dirname(name), *([root.group(0)] if root else [])]
        else:
            folders = [f"{homes.get(path.split('/')[1])}/include"] if path.startswith("etcdpp/") else []
        candidates = (os.path.normpath(f"{folder}/{path}") for folder in folders)
        if found := next((candidate for candidate in candidates if candidate in tree), None):
            yield found


def folder_of(name):
    """A folder below src and the one of that name below include are one. The public headers at the top are apart."""
    folder = os.path.dirname(name)
    public = PUBLIC_ROOT.match(folder)
    if public and public.end() < len(folder):
        return f"{public[1]}/src{folder[public.end() :]}"
    return folder


def cycle_in(graph):
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return error.args[1][::-1]
    return None


def cycles_of_libraries(allowed):
    if cycle := cycle_in(allowed):
        yield f"these libraries may include each other: {' -> '.join(cycle)}"


def cycles_of_folders(includes):
    uses = {}
    for name, files in includes.items():
        for file in files:
            if folder_of(file) != folder_of(name):
                uses.setdefault(folder_of(name), {}).setdefault(folder_of(file), f"{name} includes {file}")
    while cycle := cycle_in(uses):
        steps = [uses[folder].pop(used) for folder, used in zip(cycle, cycle[1:], strict=False)]
        yield f"folders include each other: {'; '.join(steps)}"


def reached_too_far(includes, out_of_reach):
    for folder, (forbidden, why) in out_of_reach.items():
        first = {name: name for name in includes if name.startswith(folder + "/")}
        waiting = list(first)
        while waiting:
            name = waiting.pop()
            for file in includes.get(name, []):
                if re.fullmatch(forbidden, file):
                    yield f"{first[name]} reaches {file}: {why}"
                elif file not in first:
                    first[file] = first[name]
                    waiting.append(file)


def problems(tree, out_of_reach):
    sources = [name for name in tree if name.endswith((".h", ".cc"))]
    for name in sources:
        for _, path in INCLUDE.findall(tree[name]):
            if path.startswith("../"):
                yield f"{name}: the include of {path} climbs out of its folder; name it from the top of the sources"
    product = [name for name in sources if name.startswith(("libs/", "tools/")) and not is_test(name)]
    homes = libraries(sources)
    includes = {name: list(included_files(tree, homes, name)) for name in product}
    yield from cycles_of_folders(includes)
    yield from reached_too_far(includes, out_of_reach)
