# Writes a source file that has the bytes of a .mdflow file, whose length is a multiple of 4.
function(mdflow_embed weights source)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${weights})
  file(READ ${weights} digits HEX)
  string(REGEX REPLACE "(..)(..)(..)(..)" "0x\\4\\3\\2\\1,\n" words "${digits}")
  file(WRITE ${source}.new "#include <cstddef>\n#include <cstdint>\nnamespace mdflow {\n"
                           "extern const uint32_t PRESETS[] = {\n${words}};\n"
                           "extern const size_t PRESETS_SIZE = sizeof PRESETS;\n}\n")
  configure_file(${source}.new ${source} COPYONLY)
endfunction()
