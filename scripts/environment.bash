# The scripts of this folder read this file in the repository's root, after scripts/setup. It adds the programs that
# scripts/setup has put into build/tools. To call cmake or ctest yourself: . scripts/environment.bash
export PATH="$PWD/build/tools/bin:$PATH"
if [[ -f build/tools/conda/complete ]]; then
  export PATH="$PWD/build/tools/conda/bin:$PATH" CMAKE_TOOLCHAIN_FILE="$PWD/cmake/CondaToolchain.cmake"
fi
