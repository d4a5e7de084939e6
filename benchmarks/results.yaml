# The manual's results. After a change, run: python -m benchmarks.results
headline:
  commit: 4c00b848
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    room:
      speed: fast
      test: room_test
      frame: [384, 512]
      epe: {DIS: 0.7719, balanced: 0.4083, fast: 0.4008, trained: 0.415}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.51, 1.403, 1.757]
        fast: [0.707, 0.621, 0.818]
        trained: [0.707, 0.614, 0.866]
      dis_ms: 25.7
    drive:
      speed: fast
      test: drive_test
      frame: [360, 640]
      epe: {DIS: 6.5767, balanced: 2.5098, fast: 3.7185, trained: 2.989}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.462, 1.15, 1.696]
        fast: [0.684, 0.546, 0.806]
        trained: [0.689, 0.509, 0.838]
      dis_ms: 38.2
cameras:
  commit: 4c00b848
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 1 threads
  figures:
    bridge balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.8358, balanced: 4.6032, fast: 3.0431, trained: 4.6032}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.604, 1.488, 2.198]
        fast: [0.614, 0.491, 0.78]
        trained: [1.586, 1.354, 2.164]
      dis_ms: 143.0
    night-road balanced:
      speed: balanced
      test: test
      frame: [720, 1280]
      epe: {DIS: 13.6401, balanced: 2.9813, fast: 4.8971, trained: 2.6625}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.721, 1.373, 2.101]
        fast: [0.744, 0.568, 0.991]
        trained: [1.715, 1.653, 2.365]
      dis_ms: 123.2
    reflections balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 14.5827, balanced: 8.9195, fast: 14.607, trained: 3.1601}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.462, 1.144, 1.491]
        fast: [0.684, 0.489, 0.7]
        trained: [1.377, 0.989, 1.497]
      dis_ms: 29.3
    two-lane balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 16.7769, balanced: 1.9895, fast: 3.8562, trained: 2.0371}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.487, 1.278, 1.593]
        fast: [0.706, 0.649, 0.745]
        trained: [1.47, 1.338, 1.706]
      dis_ms: 37.3
    viaduct balanced:
      speed: balanced
      test: test
      frame: [360, 540]
      epe: {DIS: 21.8541, balanced: 2.5747, fast: 7.1165, trained: 1.9788}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.521, 1.478, 1.601]
        fast: [0.722, 0.7, 0.778]
        trained: [1.433, 1.33, 1.598]
      dis_ms: 32.2
    wet balanced:
      speed: balanced
      test: test
      frame: [360, 640]
      epe: {DIS: 6.4456, balanced: 1.2032, fast: 2.7061, trained: 1.2032}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.436, 1.348, 1.495]
        fast: [0.682, 0.542, 0.775]
        trained: [1.42, 1.115, 1.515]
      dis_ms: 31.4
    highway balanced:
      speed: balanced
      test: test
      frame: [540, 960]
      epe: {DIS: 16.0568, balanced: 1.9191, fast: 2.1091, trained: 1.8108}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.488, 1.387, 1.944]
        fast: [0.645, 0.568, 0.839]
        trained: [1.442, 1.361, 1.799]
      dis_ms: 80.1
    kitti balanced:
      speed: balanced
      test: test
      frame: [370, 1226]
      epe: {DIS: 16.0771, balanced: 3.3143, fast: 4.7391, trained: 3.3143}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.421, 1.274, 1.553]
        fast: [0.635, 0.501, 0.829]
        trained: [1.442, 1.286, 1.943]
      dis_ms: 68.1
    kitti_2015 balanced:
      speed: balanced
      test: test_2015
      frame: [375, 1242]
      epe: {DIS: 8.26, balanced: 2.6027, fast: 3.3465, trained: 2.6027}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.366, 1.303, 1.657]
        fast: [0.625, 0.458, 0.824]
        trained: [1.381, 1.001, 1.86]
      dis_ms: 63.0
    tum balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 0.764, balanced: 0.4054, fast: 0.3532, trained: 0.4054}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.419, 1.3, 1.485]
        fast: [0.642, 0.581, 0.672]
        trained: [1.367, 1.281, 1.59]
      dis_ms: 40.4
    snow balanced:
      speed: balanced
      test: test
      frame: [416, 560]
      epe: {DIS: 1.0692, balanced: 0.5991, fast: 0.5213, trained: 0.5991}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.438, 1.349, 1.457]
        fast: [0.701, 0.679, 0.8]
        trained: [1.439, 1.33, 1.459]
      dis_ms: 28.4
    facade balanced:
      speed: balanced
      test: test
      frame: [1920, 1080]
      epe: {DIS: 1.8937, balanced: 0.2168, fast: 0.1973, trained: 0.2168}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [0.946, 0.897, 1.16]
        fast: [0.532, 0.502, 0.582]
        trained: [0.924, 0.871, 0.939]
      dis_ms: 279.4
    icl balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 1.2117, balanced: 0.3503, fast: 0.2735, trained: 0.26}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.496, 1.438, 1.542]
        fast: [0.689, 0.675, 0.762]
        trained: [1.471, 1.323, 1.498]
      dis_ms: 38.5
    tartanair balanced:
      speed: balanced
      test: test
      frame: [480, 640]
      epe: {DIS: 9.6501, balanced: 4.0755, fast: 4.0414, trained: 3.3975}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.476, 1.418, 1.78]
        fast: [0.686, 0.65, 0.767]
        trained: [1.461, 1.388, 1.852]
      dis_ms: 37.8
    sintel_clean balanced:
      speed: balanced
      test: test_clean
      frame: [436, 1024]
      epe: {DIS: 8.3427, balanced: 3.6157, fast: 3.6222, trained: 3.6157}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.534, 1.507, 1.637]
        fast: [0.66, 0.653, 0.696]
        trained: [1.535, 1.532, 1.649]
      dis_ms: 77.2
    sintel_final balanced:
      speed: balanced
      test: test_final
      frame: [436, 1024]
      epe: {DIS: 22.4971, balanced: 17.5633, fast: 18.1862, trained: 17.5633}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.447, 1.317, 1.509]
        fast: [0.632, 0.555, 0.731]
        trained: [1.475, 1.327, 1.536]
      dis_ms: 59.4
    heavy_rain balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 2.3333, balanced: 1.1223, fast: 0.8683, trained: 1.0079}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.422, 1.4, 1.488]
        fast: [0.652, 0.645, 0.703]
        trained: [1.385, 1.364, 1.59]
      dis_ms: 24.7
    night balanced:
      speed: balanced
      test: test
      frame: [384, 512]
      epe: {DIS: 1.4521, balanced: 0.9087, fast: 0.7133, trained: 0.9087}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.405, 1.274, 1.426]
        fast: [0.665, 0.61, 0.689]
        trained: [1.386, 1.249, 1.435]
      dis_ms: 24.2
    fixed balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 0.6731, balanced: 0.3038, fast: 0.2979, trained: 0.3038}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.423, 1.072, 1.589]
        fast: [0.649, 0.493, 0.85]
        trained: [1.4, 1.085, 1.672]
      dis_ms: 35.2
    fixed_night balanced:
      speed: balanced
      test: test
      frame: [448, 640]
      epe: {DIS: 1.2261, balanced: 1.3314, fast: 1.3537, trained: 1.3314}
      time:
        DIS: [1.0, 1.0, 1.0]
        balanced: [1.485, 1.401, 1.639]
        fast: [0.681, 0.585, 0.792]
        trained: [1.547, 1.32, 2.395]
      dis_ms: 40.1
demo:
  commit: ce8e5eed
  machine: AMD EPYC, 2 cores; torch 2.16.0+cu132, 2 threads
  figures: {zero flow: 7.923, after pretrain: 0.8, after distill: 0.418, DIS: 0.772}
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
