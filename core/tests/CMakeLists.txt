foreach(name flows interface memory host)
  if(name STREQUAL memory AND (APPLE OR BUILD_SHARED_LIBS))  # it takes the library's malloc by the linker's --wrap
    continue()
  endif()
  if(name STREQUAL host AND (CMAKE_CROSSCOMPILING OR NOT CMAKE_SYSTEM_NAME STREQUAL Linux))
    continue()
  endif()
  add_executable(test_${name} ${name}.cpp)
  target_compile_features(test_${name} PRIVATE cxx_std_17)
  target_link_libraries(test_${name} PRIVATE mdflow)
  # SINGLE_FILE: Debian 12's Emscripten would load the .wasm file by fetch(), which in Node reads no files.
  target_link_options(test_${name} PRIVATE $<$<BOOL:${MINGW}>:-static>
                                           $<$<BOOL:${EMSCRIPTEN}>:-sNODERAWFS -sEXIT_RUNTIME -sSINGLE_FILE>
                                           $<$<STREQUAL:${name},memory>:LINKER:--wrap=malloc>)
  add_test(NAME ${name} COMMAND test_${name} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
endforeach()
