cmake_minimum_required(VERSION 3.18)
project(mdflow VERSION 0.8.0 LANGUAGES C CXX)
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

string(COMPARE EQUAL "${CMAKE_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}" alone)
if(alone)  # inside a project it would set the default of all libraries
  option(BUILD_SHARED_LIBS "A shared library in place of a static one" OFF)
endif()
option(MDFLOW_SCALAR "Use no special instructions of any processor" OFF)
option(MDFLOW_TESTS "Build the tests, which ctest runs" ${alone})
if(alone AND NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Kind of build" FORCE)
endif()
if(MSVC OR NOT CMAKE_CXX_COMPILER_ID MATCHES "GNU|Clang")
  message(FATAL_ERROR "mdflow needs the vector types of GCC or Clang. On Windows build it with MinGW-w64; "
                      "programs of any compiler can use that DLL.")
endif()

include(cmake/embed.cmake)
mdflow_embed(${PROJECT_SOURCE_DIR}/weights/presets.mdflow ${PROJECT_BINARY_DIR}/presets.cpp)

add_library(mdflow src/mdflow.cpp src/model.cpp src/network.cpp src/heap.cpp src/team.cpp
                   src/baseline.cpp src/avx2.cpp src/avx512.cpp ${PROJECT_BINARY_DIR}/presets.cpp)
add_library(mdflow::mdflow ALIAS mdflow)
target_include_directories(mdflow PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
                                         $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(mdflow PRIVATE cxx_std_17)
# These follow the flags of an enclosing project, and so overrule them. Only a Debug build of the library alone is slow.
set(arithmetic $<$<NOT:$<AND:${alone},$<CONFIG:Debug>>>:-O3> -fno-fast-math -fno-unsafe-math-optimizations)
list(JOIN arithmetic " " arithmetic)  # as one option, or CMake drops those that the project has named before
target_compile_options(mdflow PRIVATE "SHELL:${arithmetic} -fno-trapping-math -fno-math-errno -ffp-contract=fast"
                                      $<IF:${alone},-Wall,-w> -Wno-psabi)
target_compile_definitions(mdflow PRIVATE $<$<BOOL:${MDFLOW_SCALAR}>:MDFLOW_SCALAR>
                                          $<$<BOOL:${BUILD_SHARED_LIBS}>:MDFLOW_EXPORTS>)
set_target_properties(mdflow PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON UNITY_BUILD OFF)

if(EMSCRIPTEN)
  include(cmake/emscripten.cmake)
else()
  set_target_properties(mdflow PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(mdflow PRIVATE -fexceptions)
  # What a program in C must add to a static library.
  set(runtime ${CMAKE_CXX_IMPLICIT_LINK_LIBRARIES})
  list(FILTER runtime INCLUDE REGEX "^(stdc\\+\\+|c\\+\\+|m)$")
  list(REMOVE_DUPLICATES runtime)
  list(TRANSFORM runtime PREPEND -l)
  list(APPEND runtime -pthread)
  if(BUILD_SHARED_LIBS)
    target_link_options(mdflow PRIVATE -pthread "SHELL:${arithmetic}")  # or loading it flushes the host's denormals
  else()
    target_link_libraries(mdflow INTERFACE ${runtime})
    list(JOIN runtime " " MDFLOW_RUNTIME)
  endif()
endif()
if(MINGW)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # which does not align the stack for registers of 32 bytes there
    target_compile_options(mdflow PRIVATE -Wa,-muse-unaligned-vector-move)
  endif()
  target_link_options(mdflow PRIVATE -static)  # the DLL needs none of MinGW's
endif()

if(SKBUILD)
  install(TARGETS mdflow LIBRARY DESTINATION mdflow_core RUNTIME DESTINATION mdflow_core ARCHIVE DESTINATION unused
          COMPONENT unused EXCLUDE_FROM_ALL)
  return()
endif()

set_target_properties(mdflow PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0)
install(TARGETS mdflow EXPORT mdflow)
install(FILES include/mdflow.h TYPE INCLUDE)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/licenses/mdflow)
install(EXPORT mdflow NAMESPACE mdflow:: FILE mdflowConfig.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/mdflow)
# Programs of earlier releases keep working. The examples ask for 0.1, and so test that.
write_basic_package_version_file(mdflowConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/mdflowConfigVersion.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/mdflow)
file(RELATIVE_PATH MDFLOW_TO_INCLUDES ${CMAKE_INSTALL_FULL_LIBDIR} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(cmake/mdflow.pc.in mdflow.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/mdflow.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

if(MDFLOW_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
