// What stands behind mdflow_context.

#pragma once

#include "target.h"
#include "team.h"

struct mdflow_context {
    const mdflow::Target &target;
    mdflow::Model model;
    const bool still_background;
    mdflow::Team team;
    int width = 0, height = 0;  // of the frames that its memory was taken for
};
