# The compiler and the libraries of conda-forge, which scripts/setup has installed in build/tools/conda.
get_filename_component(conda "${CMAKE_CURRENT_LIST_DIR}/../build/tools/conda" ABSOLUTE)
set(CMAKE_C_COMPILER "${conda}/bin/${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu-gcc")
set(CMAKE_CXX_COMPILER "${conda}/bin/${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu-g++")
set(CMAKE_PREFIX_PATH "${conda}")
set(CMAKE_BUILD_RPATH "${conda}/lib")
set(CMAKE_INSTALL_RPATH "${conda}/lib")

# conda-forge's wrapper of pkg-config fails in a path with a space, and so do the prefixes in its .pc files.
set(PKG_CONFIG_EXECUTABLE "${conda}/bin/pkg-config.bin" CACHE FILEPATH "")
set(PKG_CONFIG_ARGN --define-prefix CACHE STRING "")

# The libraries of the system were built for another C++ library, and must not be mixed with these.
set(CMAKE_FIND_ROOT_PATH "${conda}")
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
