# The public data behind the manual's figures; benchmarks/public_pairs.py measures `sets`.
# `root` is the flag that names the unpacked download. `files` are frame 1, frame 2, the truth and, optionally, a mask
# of invalid pixels; each entry of `pairs` fills their braces. `truth` says what the third file holds, if not flow.
sets:
  kitti2015:
    source: KITTI scene flow 2015 (Menze and Geiger)
    root: kitti2015
    files: ["training/image_2/{0:06}_10.png", "training/image_2/{0:06}_11.png", "training/flow_occ/{0:06}_10.png"]
    pairs: [[0], [2], [3], [7], [8], [9], [10]]
  sintel_clean:
    source: MPI-Sintel (Butler et al.)
    root: sintel
    files:
      - training/clean/{0}/frame_{1:04}.png
      - training/clean/{0}/frame_{2:04}.png
      - training/flow/{0}/frame_{1:04}.flo
      - training/invalid/{0}/frame_{1:04}.png
    pairs: [[alley_2, 1, 2], [cave_2, 2, 3], [market_5, 2, 3]]
  sintel_final:
    source: MPI-Sintel (Butler et al.)
    root: sintel
    files:
      - training/final/{0}/frame_{1:04}.png
      - training/final/{0}/frame_{2:04}.png
      - training/flow/{0}/frame_{1:04}.flo
      - training/invalid/{0}/frame_{1:04}.png
    pairs:
      [[ambush_4, 6, 7], [bandage_1, 35, 36], [cave_2, 11, 12], [market_5, 2, 3], [market_5, 9, 10], [temple_3, 22, 23]]
  sintel_alley_1:
    source: MPI-Sintel (Butler et al.)
    root: sintel
    files: ["training/clean/{0}/frame_0001.png", "training/clean/{0}/frame_0002.png", "training/flow/{0}/frame_0001.flo"]
    pairs: [[alley_1]]
  middlebury:
    source: Middlebury optical flow (Baker et al.)
    root: middlebury
    files: ["other-data/{0}/frame10.png", "other-data/{0}/frame11.png", "other-gt-flow/{0}/flow10.flo"]
    pairs: [[Dimetrodon], [Grove2], [RubberWhale], [Urban2]]
  chairs:
    source: FlyingChairs (Dosovitskiy et al.)
    root: chairs
    files: ["data/{0:05}_img1.ppm", "data/{0:05}_img2.ppm", "data/{0:05}_flow.flo"]
    pairs: [[1], [2], [3], [4], [5]]
  kitti_stereo:  # The year and disp_noc are inferred from our copy: from its size, and since no pixel leaves the frame.
    source: KITTI scene flow 2015 (Menze and Geiger)
    root: kitti2015
    truth: disparity
    files: ["training/image_2/{0:06}_10.png", "training/image_3/{0:06}_10.png", "training/disp_noc_0/{0:06}_10.png"]
    pairs: [[11], [13], [15], [17], [19], [21], [23], [25]]
  eth3d:
    source: ETH3D low-res two-view training data and its ground truth, in one folder (Schöps et al.)
    root: eth3d
    truth: disparity
    files: ["{0}/im0.png", "{0}/im1.png", "{0}/disp0GT.pfm"]
    pairs: [[delivery_area_1s], [electro_1s], [electro_2l], [forest_1s], [forest_2s]]
  middlebury2014:
    source: Middlebury stereo, MiddEval3 at quarter size (Scharstein et al.)
    root: middlebury2014
    truth: disparity
    files: ["trainingQ/{0}/im0.png", "trainingQ/{0}/im1.png", "trainingQ/{0}/disp0GT.pfm"]
    pairs: [[Adirondack], [Jadeplant], [PianoL], [Playtable]]
  oxford:
    source: Oxford VGG affine covariant regions, a folder for each scene (Mikolajczyk et al.)
    root: oxford
    truth: homography
    files: ["{0}/img1.ppm", "{0}/img{1}.ppm", "{0}/H1to{1}p"]
    pairs: [[bikes, 4], [graf, 2]]
  piv:
    source: PIV data set (Cai et al.)
    root: piv
    files: ["**/{0}_00001_img1.tif", "**/{0}_00001_img2.tif", "**/{0}_00001_flow.flo"]
    pairs: [[DNS_turbulence], [SQG], [backstep_Re800]]
