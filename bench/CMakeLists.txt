file(GLOB rooms RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(room IN LISTS rooms)
  get_filename_component(room "${room}" DIRECTORY)
  add_subdirectory("${room}")
endforeach()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME side_by_side_test
  COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/side_by_side_test.py" "${CMAKE_CURRENT_SOURCE_DIR}/side_by_side")
set_tests_properties(side_by_side_test PROPERTIES TIMEOUT 120)
add_test(NAME cloud_disk_test COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/cloud_disk_test.py")
set_tests_properties(cloud_disk_test PROPERTIES TIMEOUT 120 SKIP_RETURN_CODE 77)
