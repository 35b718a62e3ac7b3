;; Projections of values of up to 32 bits modulo 2^32 (ringProjection.ts, signProjection.ts). The sixteen
;; subset sums of four coordinates fill four registers, one per byte. A register of keystream selects subsets
;; for sixteen projections in parallel. Indices are below 16, where the relaxed swizzle is deterministic
;; across processors.
;;
;; `npm run wasm` assembles this file into subsetLookupBytes.ts.
;;
;; Memory, in bytes:
;;            0  constants
;;         8192  sums    128 x u32
;;        16384  planes  256 x { byte 0, 1, 2, 3 of the sixteen sums of four coordinates }, 16 bytes each
;;        65536  stream  65536
;;       131072  values  16384 x u32
(module
  (memory (export "memory") 3 3)
  (global (export "valuesAt") i32 (i32.const 131072))
  (global (export "sumsAt") i32 (i32.const 8192))
  (global (export "streamAt") i32 (i32.const 65536))

  ;; Bytes of the subset sums of $count groups of four values, from byte $from of the values on. Every shuffle
  ;; is one instruction on x86-64 and on ARM. With other patterns, this took longer than the lookups.
  (func $planes (param $from i32) (param $count i32)
    (local $to i32) (local $end i32) (local $odd v128) (local $upper v128) (local $byByte v128)
    (local $none v128) (local $third v128) (local $fourth v128) (local $both v128) (local $one v128) (local $other v128)
    (local.set $to (i32.const 16384))
    (local.set $end (i32.add (i32.const 16384) (i32.shl (local.get $count) (i32.const 6))))
    ;; The compiler would rebuild plain constants in every iteration. The last one is for the callers.
    (v128.store (i32.const 0) (v128.const i32x4 0 -1 0 -1))
    (v128.store (i32.const 16) (v128.const i32x4 0 0 -1 -1))
    (v128.store (i32.const 32) (v128.const i8x16 0 4 8 12 1 5 9 13 2 6 10 14 3 7 11 15))
    (v128.store (i32.const 48) (i8x16.splat (i32.const 15)))
    (local.set $odd (v128.load (i32.const 0)))
    (local.set $upper (v128.load (i32.const 16)))
    (local.set $byByte (v128.load (i32.const 32)))
    (loop $next
      ;; Entry e sums the values of its bits: four entries a register, those without the third and the fourth value first.
      (local.set $none
        (i32x4.add
          (v128.and (v128.load32_splat offset=131072 (local.get $from)) (local.get $odd))
          (v128.and (v128.load32_splat offset=131076 (local.get $from)) (local.get $upper))))
      (local.set $fourth (v128.load32_splat offset=131084 (local.get $from)))
      (local.set $third (i32x4.add (local.get $none) (v128.load32_splat offset=131080 (local.get $from))))
      ;; Lane b of a register gets byte b of its four entries. A transposition of the lanes then gives the planes.
      (local.set $both (i8x16.relaxed_swizzle (i32x4.add (local.get $third) (local.get $fourth)) (local.get $byByte)))
      (local.set $fourth (i8x16.relaxed_swizzle (i32x4.add (local.get $none) (local.get $fourth)) (local.get $byByte)))
      (local.set $none (i8x16.relaxed_swizzle (local.get $none) (local.get $byByte)))
      (local.set $third (i8x16.relaxed_swizzle (local.get $third) (local.get $byByte)))
      (local.set $one
        (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23 (local.get $none) (local.get $third)))
      (local.set $other
        (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23 (local.get $fourth) (local.get $both)))
      (v128.store offset=0 (local.get $to)
        (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $one) (local.get $other)))
      (v128.store offset=16 (local.get $to)
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $one) (local.get $other)))
      (local.set $one
        (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31 (local.get $none) (local.get $third)))
      (local.set $other
        (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31 (local.get $fourth) (local.get $both)))
      (v128.store offset=32 (local.get $to)
        (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $one) (local.get $other)))
      (v128.store offset=48 (local.get $to)
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $one) (local.get $other)))
      (local.set $from (i32.add (local.get $from) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 64)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Adds to all 128 sums what $groups groups of eight coordinates give, from group $first on. They are at most 128,
  ;; so that the sums of their bytes stay below 2^16.
  ;; Each has 128 bytes of stream, whose bits say which of its coordinates a projection adds.
  (func (export "subsets") (param $first i32) (param $groups i32)
    (local $sums i32) (local $stream i32) (local $table i32) (local $end i32) (local $projections i32) (local $nibbles v128)
    (local $p0l v128) (local $p0h v128) (local $p1l v128) (local $p1h v128) (local $p2l v128) (local $p2h v128)
    (local $p3 v128) (local $key v128) (local $one v128) (local $other v128) (local $former v128) (local $latter v128)
    (call $planes (i32.shl (local.get $first) (i32.const 5)) (i32.shl (local.get $groups) (i32.const 1)))
    (local.set $nibbles (v128.load (i32.const 48)))
    (local.set $end (i32.add (i32.const 16384) (i32.shl (local.get $groups) (i32.const 7))))
    (loop $sixteen
      (local.set $p0l (v128.const i32x4 0 0 0 0))
      (local.set $p0h (v128.const i32x4 0 0 0 0))
      (local.set $p1l (v128.const i32x4 0 0 0 0))
      (local.set $p1h (v128.const i32x4 0 0 0 0))
      (local.set $p2l (v128.const i32x4 0 0 0 0))
      (local.set $p2h (v128.const i32x4 0 0 0 0))
      (local.set $p3 (v128.const i32x4 0 0 0 0))
      (local.set $stream
        (i32.add (i32.add (i32.const 65536) (local.get $projections)) (i32.shl (local.get $first) (i32.const 7))))
      (local.set $sums (i32.shl (local.get $projections) (i32.const 2)))
      (local.set $table (i32.const 16384))
      (loop $next
        (local.set $key (v128.load (local.get $stream)))
        (local.set $one (v128.and (local.get $key) (local.get $nibbles)))
        (local.set $other (v128.and (i16x8.shr_u (local.get $key) (i32.const 4)) (local.get $nibbles)))
        (local.set $former (i8x16.relaxed_swizzle (v128.load offset=0 (local.get $table)) (local.get $one)))
        (local.set $latter (i8x16.relaxed_swizzle (v128.load offset=64 (local.get $table)) (local.get $other)))
        (local.set $p0l
          (i16x8.add
            (local.get $p0l)
            (i16x8.add (i16x8.extend_low_i8x16_u (local.get $former)) (i16x8.extend_low_i8x16_u (local.get $latter)))))
        (local.set $p0h
          (i16x8.add
            (local.get $p0h)
            (i16x8.add (i16x8.extend_high_i8x16_u (local.get $former)) (i16x8.extend_high_i8x16_u (local.get $latter)))))
        (local.set $former (i8x16.relaxed_swizzle (v128.load offset=16 (local.get $table)) (local.get $one)))
        (local.set $latter (i8x16.relaxed_swizzle (v128.load offset=80 (local.get $table)) (local.get $other)))
        (local.set $p1l
          (i16x8.add
            (local.get $p1l)
            (i16x8.add (i16x8.extend_low_i8x16_u (local.get $former)) (i16x8.extend_low_i8x16_u (local.get $latter)))))
        (local.set $p1h
          (i16x8.add
            (local.get $p1h)
            (i16x8.add (i16x8.extend_high_i8x16_u (local.get $former)) (i16x8.extend_high_i8x16_u (local.get $latter)))))
        (local.set $former (i8x16.relaxed_swizzle (v128.load offset=32 (local.get $table)) (local.get $one)))
        (local.set $latter (i8x16.relaxed_swizzle (v128.load offset=96 (local.get $table)) (local.get $other)))
        (local.set $p2l
          (i16x8.add
            (local.get $p2l)
            (i16x8.add (i16x8.extend_low_i8x16_u (local.get $former)) (i16x8.extend_low_i8x16_u (local.get $latter)))))
        (local.set $p2h
          (i16x8.add
            (local.get $p2h)
            (i16x8.add (i16x8.extend_high_i8x16_u (local.get $former)) (i16x8.extend_high_i8x16_u (local.get $latter)))))
        (local.set $p3
          (i8x16.add
            (local.get $p3)
            (i8x16.add
              (i8x16.relaxed_swizzle (v128.load offset=48 (local.get $table)) (local.get $one))
              (i8x16.relaxed_swizzle (v128.load offset=112 (local.get $table)) (local.get $other)))))
        (local.set $stream (i32.add (local.get $stream) (i32.const 128)))
        (local.set $table (i32.add (local.get $table) (i32.const 128)))
        (br_if $next (i32.lt_u (local.get $table) (local.get $end))))
      (v128.store offset=8192 (local.get $sums)
        (i32x4.add
          (i32x4.add
            (v128.load offset=8192 (local.get $sums))
            (i32x4.extend_low_i16x8_u (local.get $p0l)))
          (i32x4.add
            (i32x4.add
              (i32x4.shl (i32x4.extend_low_i16x8_u (local.get $p1l)) (i32.const 8))
              (i32x4.shl (i32x4.extend_low_i16x8_u (local.get $p2l)) (i32.const 16)))
            (i32x4.shl
              (i32x4.extend_low_i16x8_u (i16x8.extend_low_i8x16_u (local.get $p3)))
              (i32.const 24)))))
      (v128.store offset=8208 (local.get $sums)
        (i32x4.add
          (i32x4.add
            (v128.load offset=8208 (local.get $sums))
            (i32x4.extend_high_i16x8_u (local.get $p0l)))
          (i32x4.add
            (i32x4.add
              (i32x4.shl (i32x4.extend_high_i16x8_u (local.get $p1l)) (i32.const 8))
              (i32x4.shl (i32x4.extend_high_i16x8_u (local.get $p2l)) (i32.const 16)))
            (i32x4.shl
              (i32x4.extend_high_i16x8_u (i16x8.extend_low_i8x16_u (local.get $p3)))
              (i32.const 24)))))
      (v128.store offset=8224 (local.get $sums)
        (i32x4.add
          (i32x4.add
            (v128.load offset=8224 (local.get $sums))
            (i32x4.extend_low_i16x8_u (local.get $p0h)))
          (i32x4.add
            (i32x4.add
              (i32x4.shl (i32x4.extend_low_i16x8_u (local.get $p1h)) (i32.const 8))
              (i32x4.shl (i32x4.extend_low_i16x8_u (local.get $p2h)) (i32.const 16)))
            (i32x4.shl
              (i32x4.extend_low_i16x8_u (i16x8.extend_high_i8x16_u (local.get $p3)))
              (i32.const 24)))))
      (v128.store offset=8240 (local.get $sums)
        (i32x4.add
          (i32x4.add
            (v128.load offset=8240 (local.get $sums))
            (i32x4.extend_high_i16x8_u (local.get $p0h)))
          (i32x4.add
            (i32x4.add
              (i32x4.shl (i32x4.extend_high_i16x8_u (local.get $p1h)) (i32.const 8))
              (i32x4.shl (i32x4.extend_high_i16x8_u (local.get $p2h)) (i32.const 16)))
            (i32x4.shl
              (i32x4.extend_high_i16x8_u (i16x8.extend_high_i8x16_u (local.get $p3)))
              (i32.const 24)))))
      (local.set $projections (i32.add (local.get $projections) (i32.const 16)))
      (br_if $sixteen (i32.lt_u (local.get $projections) (i32.const 128)))))

  ;; Adds to the first 16 sums what $groups groups of four coordinates give, at most 128, from group $first on. Each has
  ;; 16 bytes of stream: the low half of a byte says which of its coordinates a projection adds, the high half which
  ;; it subtracts.
  (func (export "signs") (param $first i32) (param $groups i32)
    (local $sums i32) (local $stream i32) (local $table i32) (local $end i32) (local $nibbles v128)
    (local $p0l v128) (local $p0h v128) (local $p1l v128) (local $p1h v128) (local $p2l v128) (local $p2h v128)
    (local $p3 v128) (local $key v128) (local $one v128) (local $other v128) (local $former v128) (local $latter v128)
    (call $planes (i32.shl (local.get $first) (i32.const 4)) (local.get $groups))
    (local.set $nibbles (v128.load (i32.const 48)))
    (local.set $end (i32.add (i32.const 16384) (i32.shl (local.get $groups) (i32.const 6))))
    (local.set $stream (i32.add (i32.const 65536) (i32.shl (local.get $first) (i32.const 4))))
    (local.set $table (i32.const 16384))
    (loop $next
      (local.set $key (v128.load (local.get $stream)))
      (local.set $one (v128.and (local.get $key) (local.get $nibbles)))
      (local.set $other (v128.and (i16x8.shr_u (local.get $key) (i32.const 4)) (local.get $nibbles)))
      (local.set $former (i8x16.relaxed_swizzle (v128.load offset=0 (local.get $table)) (local.get $one)))
      (local.set $latter (i8x16.relaxed_swizzle (v128.load offset=0 (local.get $table)) (local.get $other)))
      (local.set $p0l
        (i16x8.add
          (local.get $p0l)
          (i16x8.sub (i16x8.extend_low_i8x16_u (local.get $former)) (i16x8.extend_low_i8x16_u (local.get $latter)))))
      (local.set $p0h
        (i16x8.add
          (local.get $p0h)
          (i16x8.sub (i16x8.extend_high_i8x16_u (local.get $former)) (i16x8.extend_high_i8x16_u (local.get $latter)))))
      (local.set $former (i8x16.relaxed_swizzle (v128.load offset=16 (local.get $table)) (local.get $one)))
      (local.set $latter (i8x16.relaxed_swizzle (v128.load offset=16 (local.get $table)) (local.get $other)))
      (local.set $p1l
        (i16x8.add
          (local.get $p1l)
          (i16x8.sub (i16x8.extend_low_i8x16_u (local.get $former)) (i16x8.extend_low_i8x16_u (local.get $latter)))))
      (local.set $p1h
        (i16x8.add
          (local.get $p1h)
          (i16x8.sub (i16x8.extend_high_i8x16_u (local.get $former)) (i16x8.extend_high_i8x16_u (local.get $latter)))))
      (local.set $former (i8x16.relaxed_swizzle (v128.load offset=32 (local.get $table)) (local.get $one)))
      (local.set $latter (i8x16.relaxed_swizzle (v128.load offset=32 (local.get $table)) (local.get $other)))
      (local.set $p2l
        (i16x8.add
          (local.get $p2l)
          (i16x8.sub (i16x8.extend_low_i8x16_u (local.get $former)) (i16x8.extend_low_i8x16_u (local.get $latter)))))
      (local.set $p2h
        (i16x8.add
          (local.get $p2h)
          (i16x8.sub (i16x8.extend_high_i8x16_u (local.get $former)) (i16x8.extend_high_i8x16_u (local.get $latter)))))
      (local.set $p3
        (i8x16.add
          (local.get $p3)
          (i8x16.sub
            (i8x16.relaxed_swizzle (v128.load offset=48 (local.get $table)) (local.get $one))
            (i8x16.relaxed_swizzle (v128.load offset=48 (local.get $table)) (local.get $other)))))
      (local.set $stream (i32.add (local.get $stream) (i32.const 16)))
      (local.set $table (i32.add (local.get $table) (i32.const 64)))
      (br_if $next (i32.lt_u (local.get $table) (local.get $end))))
    (v128.store offset=8192 (local.get $sums)
      (i32x4.add
        (i32x4.add
          (v128.load offset=8192 (local.get $sums))
          (i32x4.extend_low_i16x8_s (local.get $p0l)))
        (i32x4.add
          (i32x4.add
            (i32x4.shl (i32x4.extend_low_i16x8_s (local.get $p1l)) (i32.const 8))
            (i32x4.shl (i32x4.extend_low_i16x8_s (local.get $p2l)) (i32.const 16)))
          (i32x4.shl
            (i32x4.extend_low_i16x8_u (i16x8.extend_low_i8x16_u (local.get $p3)))
            (i32.const 24)))))
    (v128.store offset=8208 (local.get $sums)
      (i32x4.add
        (i32x4.add
          (v128.load offset=8208 (local.get $sums))
          (i32x4.extend_high_i16x8_s (local.get $p0l)))
        (i32x4.add
          (i32x4.add
            (i32x4.shl (i32x4.extend_high_i16x8_s (local.get $p1l)) (i32.const 8))
            (i32x4.shl (i32x4.extend_high_i16x8_s (local.get $p2l)) (i32.const 16)))
          (i32x4.shl
            (i32x4.extend_high_i16x8_u (i16x8.extend_low_i8x16_u (local.get $p3)))
            (i32.const 24)))))
    (v128.store offset=8224 (local.get $sums)
      (i32x4.add
        (i32x4.add
          (v128.load offset=8224 (local.get $sums))
          (i32x4.extend_low_i16x8_s (local.get $p0h)))
        (i32x4.add
          (i32x4.add
            (i32x4.shl (i32x4.extend_low_i16x8_s (local.get $p1h)) (i32.const 8))
            (i32x4.shl (i32x4.extend_low_i16x8_s (local.get $p2h)) (i32.const 16)))
          (i32x4.shl
            (i32x4.extend_low_i16x8_u (i16x8.extend_high_i8x16_u (local.get $p3)))
            (i32.const 24)))))
    (v128.store offset=8240 (local.get $sums)
      (i32x4.add
        (i32x4.add
          (v128.load offset=8240 (local.get $sums))
          (i32x4.extend_high_i16x8_s (local.get $p0h)))
        (i32x4.add
          (i32x4.add
            (i32x4.shl (i32x4.extend_high_i16x8_s (local.get $p1h)) (i32.const 8))
            (i32x4.shl (i32x4.extend_high_i16x8_s (local.get $p2h)) (i32.const 16)))
          (i32x4.shl
            (i32x4.extend_high_i16x8_u (i16x8.extend_high_i8x16_u (local.get $p3)))
            (i32.const 24)))))))
