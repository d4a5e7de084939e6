// What is thrown inside the library. The C interface turns it into a status and a sentence.

#pragma once

#include <cstdio>

#include "mdflow.h"

namespace mdflow {

struct Failure {
    mdflow_status status;
    mdflow_error error;

    template <class... Values> Failure(mdflow_status status, const char *format, Values... values) : status(status)
    {
        if constexpr (sizeof...(values) == 0)
            std::snprintf(error.text, sizeof error.text, "%s", format);
        else
            std::snprintf(error.text, sizeof error.text, format, values...);
    }
};

}  // namespace mdflow
