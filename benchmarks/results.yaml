# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: 48f34313
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    room:
      speed: fast
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.3744, fast: 0.4008, trained: 0.4008}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.139, 0.957, 1.289]
        fast: [0.549, 0.441, 0.672]
        trained: [0.546, 0.433, 0.672]
      dis_ms: 20.1
    drive:
      speed: fast
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.4138, fast: 3.7185, trained: 3.135}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.112, 1.004, 1.325]
        fast: [0.539, 0.448, 0.659]
        trained: [0.541, 0.452, 0.651]
      dis_ms: 24.6
cameras:
  commit: 48f34313
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    bridge balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.8358, balanced: 4.5202, fast: 3.0431, trained: 4.5202}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.161, 1.097, 1.308]
        fast: [0.513, 0.461, 0.563]
        trained: [1.175, 1.12, 1.305]
      dis_ms: 99.9
    night-road balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.6401, balanced: 3.0182, fast: 4.8971, trained: 3.0182}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.325, 1.228, 1.386]
        fast: [0.574, 0.536, 0.611]
        trained: [1.333, 1.244, 1.429]
      dis_ms: 87.8
    reflections balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 9.081, fast: 14.607, trained: 2.5259}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.245, 1.046, 1.305]
        fast: [0.577, 0.399, 0.639]
        trained: [1.233, 0.888, 1.295]
      dis_ms: 20.1
    two-lane balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 16.7769, balanced: 1.9801, fast: 3.8561, trained: 1.9801}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.214, 1.2, 1.318]
        fast: [0.595, 0.577, 0.624]
        trained: [1.198, 1.177, 1.309]
      dis_ms: 24.5
    viaduct balanced:
      speed: balanced
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 2.594, fast: 7.1136, trained: 2.5893}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.156, 0.85, 1.272]
        fast: [0.561, 0.415, 0.583]
        trained: [1.168, 0.797, 1.515]
      dis_ms: 26.9
    wet balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 6.4456, balanced: 1.219, fast: 2.7061, trained: 1.219}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.104, 1.062, 1.378]
        fast: [0.543, 0.513, 0.732]
        trained: [1.099, 1.066, 1.386]
      dis_ms: 31.2
    highway balanced:
      speed: balanced
      test: test
      frame: [540, 960]
      epe: {DIS: 16.0568, balanced: 1.8438, fast: 2.109, trained: 1.6261}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.127, 0.965, 1.314]
        fast: [0.501, 0.447, 0.579]
        trained: [1.144, 0.993, 1.318]
      dis_ms: 48.2
    kitti balanced:
      speed: balanced
      test: test
      frame: [370, 1226]
      epe: {DIS: 16.0771, balanced: 2.5917, fast: 4.7391, trained: 2.5917}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.131, 1.051, 1.173]
        fast: [0.527, 0.512, 0.551]
        trained: [1.142, 1.1, 1.192]
      dis_ms: 51.4
    kitti_2015 balanced:
      speed: balanced
      test: test_2015
      frame: [375, 1242]
      epe: {DIS: 8.26, balanced: 2.5721, fast: 3.3469, trained: 2.5721}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.044, 0.951, 1.086]
        fast: [0.481, 0.404, 0.593]
        trained: [1.033, 0.89, 1.264]
      dis_ms: 52.9
    tum balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, balanced: 0.342, fast: 0.3533, trained: 0.3445}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.161, 1.101, 1.377]
        fast: [0.575, 0.525, 0.634]
        trained: [1.128, 1.104, 1.335]
      dis_ms: 34.0
    snow balanced:
      speed: balanced
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, balanced: 0.5118, fast: 0.5213, trained: 0.4156}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.284, 1.174, 1.484]
        fast: [0.603, 0.575, 0.75]
        trained: [1.15, 1.098, 1.543]
      dis_ms: 22.8
    facade balanced:
      speed: balanced
      test: test
      frame: [1920, 1080]
      epe: {DIS: 1.8937, balanced: 0.1908, fast: 0.1973, trained: 0.1908}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [0.796, 0.735, 0.825]
        fast: [0.436, 0.395, 0.496]
        trained: [0.721, 0.67, 0.865]
      dis_ms: 228.1
    icl balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.3009, fast: 0.2735, trained: 0.2438}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.202, 1.106, 1.316]
        fast: [0.578, 0.505, 0.627]
        trained: [1.21, 1.148, 1.279]
      dis_ms: 32.0
    tartanair balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, balanced: 4.1021, fast: 4.0414, trained: 2.9348}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.196, 1.148, 1.374]
        fast: [0.602, 0.562, 0.703]
        trained: [1.207, 1.09, 1.38]
      dis_ms: 33.0
    sintel_clean balanced:
      speed: balanced
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 3.6155, fast: 3.6221, trained: 3.6155}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.13, 1.1, 1.185]
        fast: [0.524, 0.469, 0.524]
        trained: [1.183, 1.178, 1.183]
      dis_ms: 48.4
    sintel_final balanced:
      speed: balanced
      test: test_final
      frame: [436, 1024]
      epe: {DIS: 22.4971, balanced: 17.6089, fast: 18.1861, trained: 17.6089}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.159, 1.081, 1.336]
        fast: [0.473, 0.413, 0.585]
        trained: [1.279, 1.111, 1.415]
      dis_ms: 50.1
    heavy_rain balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 2.3333, balanced: 1.0139, fast: 0.8683, trained: 0.8414}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.082, 1.038, 1.11]
        fast: [0.524, 0.368, 0.538]
        trained: [1.09, 0.783, 1.182]
      dis_ms: 25.7
    night balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 1.4521, balanced: 0.7821, fast: 0.7133, trained: 0.6952}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.117, 1.011, 1.252]
        fast: [0.539, 0.483, 0.584]
        trained: [1.104, 1.035, 1.183]
      dis_ms: 21.8
    fixed balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, balanced: 0.256, fast: 0.2979, trained: 0.256}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.181, 1.094, 1.474]
        fast: [0.559, 0.505, 0.7]
        trained: [1.184, 1.09, 2.286]
      dis_ms: 30.5
    fixed_night balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 1.1922, balanced: 1.1908, fast: 1.2385, trained: 1.1908}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.166, 1.088, 1.43]
        fast: [0.593, 0.516, 1.308]
        trained: [1.175, 1.116, 1.451]
      dis_ms: 29.8
demo:
  commit: 48f34313
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 2 threads
  figures: {zero flow: 7.923, after pretrain: 0.807, before the first step of distill: 0.408, after distill: 0.388, DIS: 0.772}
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
