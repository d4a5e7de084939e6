# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: d882f70d
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    room:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.3639, shipped: 0.5318, at the chosen size: 0.575, with the head: 0.372, roads: 0.5058,
        trained: 0.3725}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.992, 1.93, 2.167]
        shipped: [12.373, 11.774, 22.249]
        at the chosen size: [3.319, 3.162, 4.169]
        with the head: [1.827, 1.767, 2.16]
        roads: [2.738, 2.631, 2.988]
        trained: [1.789, 1.733, 1.952]
      dis_ms: 22.7
    drive:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.5724, shipped: 6.5514, at the chosen size: 7.2232, with the head: 7.0086, roads: 1.8728,
        trained: 1.8478}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.077, 2.008, 2.706]
        shipped: [12.738, 12.367, 16.08]
        at the chosen size: [1.289, 1.26, 1.524]
        with the head: [1.115, 1.084, 1.209]
        roads: [2.845, 2.746, 3.094]
        trained: [1.02, 0.996, 1.076]
      dis_ms: 27.2
cameras:
  commit: d882f70d
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    bridge:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.8358, balanced: 3.8869, shipped: 14.8114, at the chosen size: 12.5516, with the head: 13.33, roads: 2.5215,
        trained: 2.4416}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.205, 2.148, 2.216]
        shipped: [13.752, 13.362, 15.705]
        at the chosen size: [1.034, 1.008, 1.086]
        with the head: [1.024, 1.004, 1.061]
        roads: [0.968, 0.948, 1.024]
        trained: [0.932, 0.919, 0.948]
      dis_ms: 107.4
    night-road:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.6401, balanced: 3.1332, shipped: 13.8971, at the chosen size: 13.7905, with the head: 14.0012, roads: 3.5943,
        trained: 2.3495}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.153, 2.142, 2.19]
        shipped: [15.164, 15.038, 15.181]
        at the chosen size: [1.148, 1.146, 1.174]
        with the head: [1.147, 1.144, 1.16]
        roads: [1.084, 1.066, 1.092]
        trained: [1.041, 1.035, 1.059]
      dis_ms: 95.4
    reflections:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 10.9076, shipped: 14.6001, at the chosen size: 14.4699, with the head: 14.6172, roads: 9.9008,
        trained: 3.1461}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.055, 2.01, 2.128]
        shipped: [13.158, 12.84, 13.569]
        at the chosen size: [1.333, 1.312, 1.368]
        with the head: [1.165, 1.139, 1.197]
        roads: [2.942, 2.861, 3.025]
        trained: [1.056, 1.04, 1.089]
      dis_ms: 26.1
    two-lane:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 640]
      epe: {DIS: 16.7769, balanced: 2.3179, shipped: 17.1217, at the chosen size: 16.6263, with the head: 17.1442, roads: 1.5933,
        trained: 2.504}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.157, 2.14, 2.196]
        shipped: [13.007, 12.848, 13.136]
        at the chosen size: [1.341, 1.313, 1.358]
        with the head: [1.163, 1.142, 1.197]
        roads: [2.909, 2.904, 2.92]
        trained: [1.048, 1.035, 1.057]
      dis_ms: 26.3
    viaduct:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 3.8972, shipped: 21.6854, at the chosen size: 21.507, with the head: 21.9974, roads: 1.7853,
        trained: 3.5745}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.162, 2.077, 2.194]
        shipped: [13.411, 13.048, 13.463]
        at the chosen size: [1.37, 1.36, 1.39]
        with the head: [1.177, 1.154, 1.189]
        roads: [3.009, 2.931, 3.072]
        trained: [1.087, 1.077, 1.091]
      dis_ms: 22.9
    wet:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [360, 640]
      epe: {DIS: 6.4456, balanced: 1.9952, shipped: 6.664, at the chosen size: 6.2449, with the head: 6.7077, roads: 1.2047,
        trained: 1.6961}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.062, 1.992, 2.139]
        shipped: [12.945, 12.484, 13.252]
        at the chosen size: [1.312, 1.268, 1.349]
        with the head: [1.133, 1.112, 1.184]
        roads: [2.877, 2.808, 2.978]
        trained: [1.042, 1.02, 1.076]
      dis_ms: 26.6
    highway:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [540, 960]
      epe: {DIS: 16.0568, balanced: 2.2244, shipped: 15.9759, at the chosen size: 14.6602, with the head: 15.4328, roads: 2.3721,
        trained: 2.3642}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.086, 2.052, 2.144]
        shipped: [12.347, 12.258, 12.882]
        at the chosen size: [1.06, 1.044, 1.11]
        with the head: [1.014, 1.011, 1.054]
        roads: [0.981, 0.97, 1.059]
        trained: [0.925, 0.918, 1.006]
      dis_ms: 61.1
    kitti:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [370, 1226]
      epe: {DIS: 16.0771, balanced: 3.1315, shipped: 4.591, at the chosen size: 5.0143, with the head: 5.0456, roads: 3.7368,
        trained: 2.4817}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.23, 2.215, 2.248]
        shipped: [12.384, 12.258, 12.489]
        at the chosen size: [3.189, 3.149, 3.258]
        with the head: [1.787, 1.778, 1.808]
        roads: [2.955, 2.893, 3.02]
        trained: [2.942, 2.894, 2.987]
      dis_ms: 54.3
    kitti_2015:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test_2015
      frame: [375, 1242]
      epe: {DIS: 8.26, balanced: 2.7681, shipped: 2.6449, at the chosen size: 2.8923, with the head: 2.8804, roads: 2.212,
        trained: 2.1214}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.069, 2.039, 2.237]
        shipped: [11.847, 11.616, 12.17]
        at the chosen size: [3.047, 2.957, 3.089]
        with the head: [1.714, 1.677, 1.774]
        roads: [2.813, 2.755, 2.856]
        trained: [2.842, 2.742, 2.875]
      dis_ms: 56.9
    tum:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, balanced: 0.3465, shipped: 0.6193, at the chosen size: 0.5404, with the head: 0.3549, roads: 0.4609,
        trained: 0.3522}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.851, 1.807, 2.043]
        shipped: [12.699, 11.728, 13.039]
        at the chosen size: [1.149, 1.054, 1.159]
        with the head: [1.055, 0.986, 1.081]
        roads: [1.012, 0.94, 1.036]
        trained: [1.056, 0.981, 1.079]
      dis_ms: 35.8
    snow:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, balanced: 0.4695, shipped: 0.537, at the chosen size: 0.7395, with the head: 0.5319, roads: 0.7142,
        trained: 0.3774}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.052, 2.032, 2.076]
        shipped: [13.257, 13.171, 13.396]
        at the chosen size: [1.321, 1.298, 1.338]
        with the head: [1.13, 1.123, 1.159]
        roads: [1.101, 1.089, 1.127]
        trained: [1.125, 1.112, 1.134]
      dis_ms: 26.9
    facade:
      size: {shrink: 4, fine_iterations: 0, head: true, binning: 2}
      test: test
      frame: [1920, 1080]
      epe: {DIS: 1.8937, balanced: 0.1817, shipped: 1.4802, at the chosen size: 4.0424, with the head: 0.3072, roads: 4.735,
        trained: 0.2574}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.578, 1.559, 1.587]
        shipped: [12.537, 12.434, 12.681]
        at the chosen size: [0.461, 0.456, 0.47]
        with the head: [0.202, 0.199, 0.208]
        roads: [0.275, 0.27, 0.29]
        trained: [0.201, 0.198, 0.203]
      dis_ms: 244.6
    icl:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.5435, shipped: 0.8601, at the chosen size: 0.4823, with the head: 0.2527, roads: 0.5432,
        trained: 0.24}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.886, 1.782, 1.897]
        shipped: [13.176, 12.464, 13.321]
        at the chosen size: [1.18, 1.105, 1.211]
        with the head: [1.112, 1.062, 1.121]
        roads: [1.052, 1.008, 1.062]
        trained: [1.09, 1.042, 1.113]
      dis_ms: 34.1
    tartanair:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, balanced: 5.3053, shipped: 11.2117, at the chosen size: 5.1781, with the head: 4.6221, roads: 5.8718,
        trained: 2.9661}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.121, 2.035, 2.31]
        shipped: [12.978, 12.214, 13.233]
        at the chosen size: [1.183, 1.087, 1.212]
        with the head: [1.08, 0.994, 1.136]
        roads: [1.039, 0.968, 1.072]
        trained: [1.069, 0.995, 1.094]
      dis_ms: 34.9
    sintel_clean:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 2.8392, shipped: 7.6408, at the chosen size: 7.7162, with the head: 7.3983, roads: 4.0045,
        trained: 6.817}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.079, 1.967, 2.217]
        shipped: [12.382, 11.815, 12.971]
        at the chosen size: [3.176, 3.111, 3.312]
        with the head: [1.787, 1.688, 1.867]
        roads: [0.965, 0.91, 0.997]
        trained: [1.782, 1.684, 1.866]
      dis_ms: 50.7
    sintel_final:
      size: {shrink: 1, fine_iterations: 0, head: true, binning: 1}
      test: test_final
      frame: [436, 1024]
      epe: {DIS: 22.4971, balanced: 17.6692, shipped: 18.6804, at the chosen size: 18.6914, with the head: 18.3238, roads: 22.5967,
        trained: 19.4126}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.164, 2.049, 2.258]
        shipped: [11.818, 11.541, 12.387]
        at the chosen size: [3.053, 2.982, 3.19]
        with the head: [1.692, 1.651, 1.793]
        roads: [0.933, 0.9, 0.97]
        trained: [1.689, 1.68, 1.803]
      dis_ms: 54.0
    heavy_rain:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 2.3333, balanced: 0.9739, shipped: 1.8648, at the chosen size: 1.4767, with the head: 1.058, roads: 2.5989,
        trained: 0.7494}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [2.106, 2.013, 2.22]
        shipped: [12.608, 12.515, 12.875]
        at the chosen size: [1.354, 1.344, 1.397]
        with the head: [1.152, 1.142, 1.226]
        roads: [2.732, 2.713, 2.808]
        trained: [1.125, 1.119, 1.171]
      dis_ms: 22.8
    night:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [384, 512]
      epe: {DIS: 1.4521, balanced: 0.6968, shipped: 1.1275, at the chosen size: 1.0139, with the head: 0.7896, roads: 1.6893,
        trained: 0.6624}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.964, 1.886, 2.006]
        shipped: [12.372, 11.947, 12.484]
        at the chosen size: [1.385, 1.327, 1.525]
        with the head: [1.144, 1.104, 1.274]
        roads: [2.693, 2.632, 2.725]
        trained: [1.126, 1.099, 1.157]
      dis_ms: 22.8
    fixed:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, balanced: 0.6499, shipped: 0.7503, at the chosen size: 1.8989, with the head: 0.2837, roads: 0.5558,
        trained: 0.2781}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.932, 1.723, 2.043]
        shipped: [12.439, 11.172, 12.689]
        at the chosen size: [1.197, 1.151, 1.313]
        with the head: [1.079, 0.998, 1.302]
        roads: [0.982, 0.896, 1.143]
        trained: [1.068, 0.974, 1.201]
      dis_ms: 33.2
    fixed_night:
      size: {shrink: 2, fine_iterations: 0, head: true, binning: 1}
      test: test
      frame: [448, 640]
      epe: {DIS: 1.2261, balanced: 1.8203, shipped: 1.4269, at the chosen size: 1.8748, with the head: 1.3006, roads: 1.5337,
        trained: 2.0652}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.937, 1.882, 2.008]
        shipped: [12.441, 12.173, 12.715]
        at the chosen size: [1.197, 1.168, 1.26]
        with the head: [1.094, 1.075, 1.194]
        roads: [0.981, 0.968, 1.01]
        trained: [1.068, 1.053, 1.314]
      dis_ms: 32.6
demo:
  commit: d882f70d
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 2 threads
  figures: {zero flow: 7.923, after pretrain: 0.837, after distill: 0.403, DIS: 0.772}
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
