;; The steps of rotatedRounding.ts, on one block of 2^14 values. Only operations that
;; IEEE 754 defines exactly are used, so every processor gives the same bits.
;;
;; Memory:      0  the block, as singles or as 32-bit integers
;;          65536  one sign bit for each value
;;          67584  two vectors of checksums, which `round` and `widen` add to
;;          69632  16 random bits for each value
(module
  (memory (export "memory") 2)

  ;; Multiplies the block by $factor, and negates the values whose sign bit is set.
  (func (export "flip") (param $factor f32)
    (local $at i32) (local $bits v128) (local $factors v128)
    (local.set $factors (f32x4.splat (local.get $factor)))
    (loop $next
      ;; Lane j takes byte j of a word, and the word serves eight vectors.
      (if (i32.eqz (i32.and (local.get $at) (i32.const 127)))
        (then
          (local.set $bits
            (i32x4.mul
              (v128.load32_splat offset=65536 (i32.shr_u (local.get $at) (i32.const 5)))
              (v128.const i32x4 0x1000000 0x10000 0x100 1)))))
      (v128.store (local.get $at)
        (v128.xor
          (f32x4.mul (v128.load (local.get $at)) (local.get $factors))
          (v128.and (local.get $bits) (v128.const i32x4 0x80000000 0x80000000 0x80000000 0x80000000))))
      (local.set $bits (i32x4.shl (local.get $bits) (i32.const 1)))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 65536)))))

  ;; The Walsh-Hadamard transform without normalization, which lengthens the block by 2^7.
  (func (export "transform")
    (local $at i32) (local $step i32) (local $second i32) (local $third i32) (local $fourth i32)
    (local $a v128) (local $b v128) (local $c v128) (local $d v128) (local $x v128) (local $y v128)
    ;; The two stages within a vector.
    (loop $next
      (local.set $x (v128.load (local.get $at)))
      (local.set $x
        (f32x4.add
          (i8x16.shuffle 4 5 6 7 0 1 2 3 12 13 14 15 8 9 10 11 (local.get $x) (local.get $x))
          (v128.xor (local.get $x) (v128.const i32x4 0 0x80000000 0 0x80000000))))
      (v128.store (local.get $at)
        (f32x4.add
          (i8x16.shuffle 8 9 10 11 12 13 14 15 0 1 2 3 4 5 6 7 (local.get $x) (local.get $x))
          (v128.xor (local.get $x) (v128.const i32x4 0 0 0x80000000 0x80000000))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 65536))))

    ;; The other twelve, two at a time. $step is in bytes.
    (local.set $step (i32.const 16))
    (loop $stages
      (local.set $at (i32.const 0))
      (loop $next
        (local.set $second (i32.add (local.get $at) (local.get $step)))
        (local.set $third (i32.add (local.get $second) (local.get $step)))
        (local.set $fourth (i32.add (local.get $third) (local.get $step)))
        (local.set $x (v128.load (local.get $at)))
        (local.set $y (v128.load (local.get $second)))
        (local.set $a (f32x4.add (local.get $x) (local.get $y)))
        (local.set $b (f32x4.sub (local.get $x) (local.get $y)))
        (local.set $x (v128.load (local.get $third)))
        (local.set $y (v128.load (local.get $fourth)))
        (local.set $c (f32x4.add (local.get $x) (local.get $y)))
        (local.set $d (f32x4.sub (local.get $x) (local.get $y)))
        (v128.store (local.get $at) (f32x4.add (local.get $a) (local.get $c)))
        (v128.store (local.get $second) (f32x4.add (local.get $b) (local.get $d)))
        (v128.store (local.get $third) (f32x4.sub (local.get $a) (local.get $c)))
        (v128.store (local.get $fourth) (f32x4.sub (local.get $b) (local.get $d)))
        ;; At the end of a first quarter, the carry skips the other three.
        (local.set $at
          (i32.and
            (i32.add (local.get $fourth) (i32.const 16))
            (i32.xor (i32.mul (local.get $step) (i32.const 3)) (i32.const -1))))
        (br_if $next (i32.lt_u (local.get $at) (i32.const 65536))))
      (br_if $stages (i32.lt_u (local.tee $step (i32.shl (local.get $step) (i32.const 2))) (i32.const 65536)))))

  ;; Rounds the singles to integers stochastically, adds these to the checksums, and keeps their bits in $mask.
  ;; $first is the block's position in the vector. Returns 0 if a value is NaN or not below 2^30 in size.
  (func (export "round") (param $first i32) (param $mask i32) (result i32)
    (local $at i32) (local $x v128) (local $below v128) (local $fits v128)
    (local $places v128) (local $weights v128) (local $low v128) (local $high v128)
    (local.set $fits (v128.const i32x4 -1 -1 -1 -1))
    (local.set $places (call $places (local.get $first)))
    (local.set $low (v128.load (i32.const 67584)))
    (local.set $high (v128.load (i32.const 67600)))
    (loop $next
      (local.set $x (v128.load (local.get $at)))
      (local.set $fits
        (v128.and (local.get $fits)
          (f32x4.lt (f32x4.abs (local.get $x)) (v128.const f32x4 0x1p30 0x1p30 0x1p30 0x1p30))))
      (local.set $below (f32x4.floor (local.get $x)))
      ;; A comparison gives -1 if it holds. The threshold is the middle of one of 2^16 intervals.
      (local.set $x
        (i32x4.sub
          (i32x4.trunc_sat_f32x4_s (local.get $below))
          (f32x4.lt
            (f32x4.add
              (f32x4.convert_i32x4_s (v128.load16x4_u offset=69632 (i32.shr_u (local.get $at) (i32.const 1))))
              (v128.const f32x4 0.5 0.5 0.5 0.5))
            (f32x4.mul
              (f32x4.sub (local.get $x) (local.get $below))
              (v128.const f32x4 65536 65536 65536 65536)))))
      (v128.store (local.get $at) (v128.and (local.get $x) (i32x4.splat (local.get $mask))))

      (local.set $weights (v128.xor (local.get $places) (i32x4.shr_u (local.get $places) (i32.const 15))))
      (local.set $low
        (i32x4.add (local.get $low)
          (i32x4.mul (local.get $x) (v128.or (local.get $weights) (v128.const i32x4 1 1 1 1)))))
      (local.set $high
        (i32x4.add (local.get $high)
          (i32x4.mul (local.get $x) (i32x4.shr_u (local.get $weights) (i32.const 16)))))
      (local.set $places (i32x4.add (local.get $places) (v128.const i32x4 0x78dde6c4 0x78dde6c4 0x78dde6c4 0x78dde6c4)))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 65536))))
    (v128.store (i32.const 67584) (local.get $low))
    (v128.store (i32.const 67600) (local.get $high))
    (i32x4.all_true (local.get $fits)))

  ;; Reads the integers as signed ones of 32 - $shift bits, adds them to the checksums as `round` does, and converts
  ;; them to singles. Returns the sum of their squares.
  (func (export "widen") (param $first i32) (param $shift i32) (result f32)
    (local $at i32) (local $x v128) (local $squares v128)
    (local $places v128) (local $weights v128) (local $low v128) (local $high v128)
    (local.set $places (call $places (local.get $first)))
    (local.set $low (v128.load (i32.const 67584)))
    (local.set $high (v128.load (i32.const 67600)))
    (loop $next
      (local.set $x (i32x4.shr_s (i32x4.shl (v128.load (local.get $at)) (local.get $shift)) (local.get $shift)))

      (local.set $weights (v128.xor (local.get $places) (i32x4.shr_u (local.get $places) (i32.const 15))))
      (local.set $low
        (i32x4.add (local.get $low)
          (i32x4.mul (local.get $x) (v128.or (local.get $weights) (v128.const i32x4 1 1 1 1)))))
      (local.set $high
        (i32x4.add (local.get $high)
          (i32x4.mul (local.get $x) (i32x4.shr_u (local.get $weights) (i32.const 16)))))
      (local.set $places (i32x4.add (local.get $places) (v128.const i32x4 0x78dde6c4 0x78dde6c4 0x78dde6c4 0x78dde6c4)))

      (v128.store (local.get $at) (local.tee $x (f32x4.convert_i32x4_s (local.get $x))))
      (local.set $squares (f32x4.add (local.get $squares) (f32x4.mul (local.get $x) (local.get $x))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 65536))))
    (v128.store (i32.const 67584) (local.get $low))
    (v128.store (i32.const 67600) (local.get $high))
    (f32.add
      (f32.add (f32x4.extract_lane 0 (local.get $squares)) (f32x4.extract_lane 1 (local.get $squares)))
      (f32.add (f32x4.extract_lane 2 (local.get $squares)) (f32x4.extract_lane 3 (local.get $squares)))))

  ;; Four consecutive positions times 0x9e3779b1. The loops add four times that constant.
  (func $places (param $first i32) (result v128)
    (i32x4.mul
      (i32x4.add (i32x4.splat (local.get $first)) (v128.const i32x4 0 1 2 3))
      (v128.const i32x4 0x9e3779b1 0x9e3779b1 0x9e3779b1 0x9e3779b1))))
