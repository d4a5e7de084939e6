# For `distill --config` on the video of a camera that stands still. There a trained network errs mostly along the
# outlines of what moves, which the confidence mask would leave out and the usual exponent would hardly weigh.
confidence: {occlusion: false, quantile: null}
supervised: {exponent: 1.0}
