# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: 9f225430
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    room:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.3639, shipped: 0.5318, at the chosen size: 0.575, with the head: 0.372, roads: 0.5058,
        trained: 0.3768}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.855, 1.45, 2.27]
        shipped: [12.807, 9.636, 30.16]
        at the chosen size: [3.819, 2.707, 6.829]
        with the head: [1.773, 1.266, 3.274]
        roads: [2.783, 2.099, 4.146]
        trained: [1.747, 1.525, 2.949]
      dis_ms: 29.0
    drive:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.5724, shipped: 6.5514, at the chosen size: 7.2232, with the head: 7.0086, roads: 1.8728,
        trained: 1.7723}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.073, 1.551, 2.965]
        shipped: [14.595, 9.389, 23.684]
        at the chosen size: [1.561, 0.908, 3.209]
        with the head: [1.084, 0.758, 2.156]
        roads: [3.056, 2.189, 5.353]
        trained: [1.051, 0.641, 1.89]
      dis_ms: 24.6
cameras:
  commit: 9f225430
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 1 threads
  figures:
    bridge:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.8358, balanced: 3.8869, shipped: 14.8114, at the chosen size: 12.5516, with the head: 13.33, roads: 2.5215,
        trained: 2.9508}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.95, 1.746, 2.854]
        shipped: [11.551, 9.155, 22.133]
        at the chosen size: [1.043, 0.836, 1.155]
        with the head: [0.897, 0.694, 0.941]
        roads: [0.817, 0.622, 0.894]
        trained: [0.943, 0.76, 1.082]
      dis_ms: 134.0
    night-road:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.6401, balanced: 3.1332, shipped: 13.8971, at the chosen size: 13.7905, with the head: 14.0012, roads: 3.5943,
        trained: 2.5465}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.121, 1.59, 2.322]
        shipped: [13.783, 10.308, 15.809]
        at the chosen size: [1.194, 0.924, 1.426]
        with the head: [0.981, 0.609, 1.175]
        roads: [0.978, 0.572, 1.119]
        trained: [0.893, 0.617, 1.114]
      dis_ms: 139.0
    reflections:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 10.9076, shipped: 14.6001, at the chosen size: 14.4699, with the head: 14.6172, roads: 9.9008,
        trained: 3.5642}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.053, 1.753, 2.206]
        shipped: [13.599, 12.696, 17.217]
        at the chosen size: [1.835, 1.628, 2.959]
        with the head: [1.123, 0.979, 1.931]
        roads: [3.151, 2.448, 5.368]
        trained: [0.989, 0.835, 1.355]
      dis_ms: 25.6
    two-lane:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 640]
      epe: {DIS: 16.7769, balanced: 2.3179, shipped: 17.1217, at the chosen size: 16.6263, with the head: 17.1442, roads: 1.5933,
        trained: 2.3579}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.076, 1.894, 2.613]
        shipped: [15.036, 11.222, 19.063]
        at the chosen size: [1.743, 1.124, 2.36]
        with the head: [1.065, 0.729, 1.565]
        roads: [2.895, 2.223, 4.663]
        trained: [0.953, 0.613, 1.72]
      dis_ms: 27.1
    viaduct:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 3.8972, shipped: 21.6854, at the chosen size: 21.507, with the head: 21.9974, roads: 1.7853,
        trained: 2.7143}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.185, 1.651, 2.391]
        shipped: [15.695, 13.885, 16.039]
        at the chosen size: [1.753, 1.398, 2.193]
        with the head: [1.192, 0.979, 1.752]
        roads: [3.182, 2.957, 3.774]
        trained: [1.318, 1.038, 1.544]
      dis_ms: 20.8
    wet:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 640]
      epe: {DIS: 6.4456, balanced: 1.9952, shipped: 6.664, at the chosen size: 6.2449, with the head: 6.7077, roads: 1.2047,
        trained: 1.9316}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.028, 1.67, 2.592]
        shipped: [13.92, 9.204, 17.146]
        at the chosen size: [1.807, 1.597, 2.596]
        with the head: [1.198, 0.979, 1.801]
        roads: [3.118, 2.273, 3.736]
        trained: [1.039, 0.847, 1.989]
      dis_ms: 28.8
    highway:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [540, 960]
      epe: {DIS: 16.0568, balanced: 2.2244, shipped: 15.9759, at the chosen size: 14.6602, with the head: 15.4328, roads: 2.3721,
        trained: 2.3642}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.102, 1.957, 2.505]
        shipped: [13.342, 11.947, 18.695]
        at the chosen size: [1.374, 0.888, 2.03]
        with the head: [1.111, 0.635, 1.428]
        roads: [0.946, 0.672, 1.703]
        trained: [0.882, 0.556, 1.458]
      dis_ms: 61.7
    kitti:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [370, 1226]
      epe: {DIS: 16.0771, balanced: 3.1315, shipped: 4.591, at the chosen size: 5.0143, with the head: 5.0456, roads: 3.7368,
        trained: 2.7726}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.316, 1.63, 2.672]
        shipped: [12.249, 9.303, 22.602]
        at the chosen size: [3.164, 1.903, 5.723]
        with the head: [1.715, 1.128, 3.499]
        roads: [2.874, 2.325, 4.686]
        trained: [2.75, 1.724, 5.451]
      dis_ms: 81.7
    kitti_2015:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test_2015
      frame: [375, 1242]
      epe: {DIS: 8.26, balanced: 2.7681, shipped: 2.6449, at the chosen size: 2.8923, with the head: 2.8804, roads: 2.212,
        trained: 2.2161}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.897, 1.707, 2.225]
        shipped: [12.163, 8.878, 14.106]
        at the chosen size: [3.292, 2.342, 4.633]
        with the head: [1.712, 1.18, 2.619]
        roads: [2.759, 1.602, 3.942]
        trained: [2.557, 1.628, 4.067]
      dis_ms: 57.5
    tum:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, balanced: 0.3465, shipped: 0.6193, at the chosen size: 0.5404, with the head: 0.3549, roads: 0.4609,
        trained: 0.3553}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.724, 1.644, 2.216]
        shipped: [12.68, 11.767, 13.062]
        at the chosen size: [1.223, 1.172, 1.856]
        with the head: [0.975, 0.606, 1.354]
        roads: [1.008, 0.624, 1.301]
        trained: [1.016, 0.642, 1.179]
      dis_ms: 46.7
    snow:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, balanced: 0.4695, shipped: 0.537, at the chosen size: 0.7395, with the head: 0.5319, roads: 0.7142,
        trained: 0.3656}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.0, 1.902, 2.238]
        shipped: [13.764, 11.922, 17.575]
        at the chosen size: [1.634, 1.386, 2.89]
        with the head: [1.104, 1.017, 1.78]
        roads: [1.07, 0.995, 1.712]
        trained: [1.092, 0.991, 1.738]
      dis_ms: 25.2
    facade:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 2}
      test: test
      frame: [1920, 1080]
      epe: {DIS: 1.8937, balanced: 0.1817, shipped: 1.4802, at the chosen size: 4.0424, with the head: 0.3072, roads: 4.735,
        trained: 0.2563}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.515, 1.395, 1.659]
        shipped: [11.971, 9.399, 16.879]
        at the chosen size: [0.525, 0.342, 0.608]
        with the head: [0.177, 0.145, 0.21]
        roads: [0.241, 0.214, 0.305]
        trained: [0.173, 0.139, 0.204]
      dis_ms: 360.2
    icl:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.5435, shipped: 0.8601, at the chosen size: 0.4823, with the head: 0.2527, roads: 0.5432,
        trained: 0.2315}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.766, 1.192, 1.969]
        shipped: [11.894, 10.207, 13.702]
        at the chosen size: [1.322, 0.726, 2.013]
        with the head: [0.996, 0.572, 1.501]
        roads: [0.911, 0.637, 1.477]
        trained: [1.033, 0.64, 1.47]
      dis_ms: 43.8
    tartanair:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, balanced: 5.3053, shipped: 11.2117, at the chosen size: 5.1781, with the head: 4.6221, roads: 5.8718,
        trained: 2.9898}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.035, 1.447, 2.69]
        shipped: [12.513, 10.898, 13.748]
        at the chosen size: [1.298, 1.09, 1.604]
        with the head: [0.976, 0.849, 1.363]
        roads: [0.979, 0.757, 1.399]
        trained: [1.062, 0.933, 1.522]
      dis_ms: 33.9
    sintel_clean:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 2.8392, shipped: 7.6408, at the chosen size: 7.7162, with the head: 7.3983, roads: 4.0045,
        trained: 6.713}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.099, 1.998, 2.241]
        shipped: [12.055, 11.56, 12.952]
        at the chosen size: [3.348, 3.056, 3.555]
        with the head: [1.869, 1.807, 2.152]
        roads: [0.898, 0.864, 0.929]
        trained: [1.726, 1.703, 1.911]
      dis_ms: 48.7
    sintel_final:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test_final
      frame: [436, 1024]
      epe: {DIS: 22.4971, balanced: 17.6692, shipped: 18.6804, at the chosen size: 18.6914, with the head: 18.3238, roads: 22.5967,
        trained: 19.9423}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.03, 1.375, 2.566]
        shipped: [10.474, 9.678, 11.505]
        at the chosen size: [2.712, 2.408, 3.434]
        with the head: [1.488, 1.327, 1.829]
        roads: [0.83, 0.777, 0.864]
        trained: [1.806, 1.501, 2.135]
      dis_ms: 72.5
    heavy_rain:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 2.3276, balanced: 1.0098, shipped: 1.7978, at the chosen size: 1.4749, with the head: 1.0582, roads: 2.5868,
        trained: 0.7205}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.953, 1.832, 2.297]
        shipped: [12.985, 10.551, 17.183]
        at the chosen size: [1.657, 1.401, 2.395]
        with the head: [1.014, 0.862, 1.568]
        roads: [2.762, 2.238, 3.734]
        trained: [1.15, 0.989, 1.84]
      dis_ms: 32.0
    night:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 1.4521, balanced: 0.6968, shipped: 1.1275, at the chosen size: 1.0139, with the head: 0.7896, roads: 1.6893,
        trained: 0.6626}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.736, 1.559, 1.917]
        shipped: [11.584, 10.84, 12.754]
        at the chosen size: [1.445, 1.345, 2.06]
        with the head: [1.067, 0.854, 1.246]
        roads: [2.711, 2.472, 2.928]
        trained: [1.066, 0.917, 1.101]
      dis_ms: 34.0
    fixed:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, balanced: 0.6499, shipped: 0.7503, at the chosen size: 1.8989, with the head: 0.2838, roads: 0.5558,
        trained: 0.2738}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.88, 1.446, 2.315]
        shipped: [12.177, 9.969, 14.552]
        at the chosen size: [1.393, 1.161, 2.126]
        with the head: [1.114, 0.823, 1.733]
        roads: [1.0, 0.749, 1.428]
        trained: [1.113, 0.769, 1.899]
      dis_ms: 35.9
    fixed_night:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [448, 640]
      epe: {DIS: 1.2424, balanced: 1.8569, shipped: 1.5028, at the chosen size: 1.9169, with the head: 1.248, roads: 1.4039,
        trained: 2.0403}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.818, 1.09, 2.32]
        shipped: [11.866, 8.298, 18.025]
        at the chosen size: [1.359, 0.691, 2.35]
        with the head: [1.08, 0.62, 1.374]
        roads: [1.001, 0.517, 1.763]
        trained: [0.964, 0.583, 1.557]
      dis_ms: 42.2
demo:
  commit: ecdee25
  machine: AMD EPYC, 2 cores
  figures: {zero flow: 7.923, after pretrain: 0.789, after distill: 0.426, DIS: 0.772}
stages:
  commit: bc1c70c5
  machine: AMD EPYC, 2 cores; torch 2.13.0+cpu, 2 threads
  figures:
    stage1:
      epe: {Sintel: 18.1, KITTI: 6.26}
      ratio: [1.0, 1.0, 1.0]
      hours: 0.18
    doubled:
      epe: {Sintel: 17.51, KITTI: 6.38}
      ratio: [0.99, 0.94, 1.03]
      hours: 0.42
    stage2:
      epe: {Sintel: 17.26, KITTI: 4.62}
      ratio: [0.86, 0.8, 0.93]
      hours: 2.07
    stage3:
      epe: {Sintel: 17.22, KITTI: 3.92}
      ratio: [0.78, 0.7, 0.86]
      hours: 0.26
    own_labels:
      epe: {Sintel: 16.79, KITTI: 4.55}
      ratio: [0.82, 0.71, 0.96]
      ratio_of_stage3: [0.94, 0.82, 1.08]
      hours: 0.3
    unsupervised:
      epe: {Sintel: 18.23, KITTI: 6.09}
      ratio: [0.98, 0.61, 1.6]
      ratio_of_stage3: [0.79, 0.48, 1.3]
      hours: 0.17
    paper:
      epe: {Sintel: 18.99, KITTI: 4.53}
      ratio: [0.83, 0.77, 0.91]
      ratio_of_stage3: [0.93, 0.88, 0.99]
      hours: 0.08
    DIS:
      epe: {Sintel: 17.78, KITTI: 8.68}
      ratio: [1.06, 0.94, 1.19]
