;; Vector arithmetic modulo p = 2^127 - 1 (field.ts). An element is two words, low word first, reduced to [0,
;; p). A product uses sixteen 32-bit multiplications, and is reduced using 2^127 = 1. No branch or address
;; depends on elements, so the code is constant time wherever the processor's multiplication is.
;;
;; `npm run wasm` assembles this file into p127Bytes.ts.
;;
;; Memory, in bytes:
;;            0  left        4,096 words
;;        32768  right      32,768 words
;;       294912  total      32,768 words
;;       557056  sums       15 of each plane, 4 x u64
;;       589824  left planes   15 x up to 4,096 x u32
;;       836544  right planes  15 x up to 8,192 x u32
(module
  (memory (export "memory") 21 21)
  (global (export "leftAt") i32 (i32.const 0))
  (global (export "rightAt") i32 (i32.const 32768))
  (global (export "totalAt") i32 (i32.const 294912))

  ;; Stores what two words below 2 p are modulo p: adding whether they reach p is taking p away.
  (func $store (param $at i32) (param $low i64) (param $high i64)
    (local $reaches i64)
    (local.set $reaches
      (i64.shr_u
        (i64.add (local.get $high) (i64.extend_i32_u (i64.eq (local.get $low) (i64.const -1))))
        (i64.const 63)))
    (local.set $low (i64.add (local.get $low) (local.get $reaches)))
    (i64.store offset=294912 (local.get $at) (local.get $low))
    (i64.store offset=294920 (local.get $at)
      (i64.and
        (i64.add
          (local.get $high)
          (i64.extend_i32_u (i64.lt_u (local.get $low) (local.get $reaches))))
        (i64.const 0x7fffffffffffffff))))

  ;; total += two words up to p
  (func $addTo (param $at i32) (param $low i64) (param $high i64)
    (local $sum i64)
    (local.set $sum (i64.add (local.get $low) (i64.load offset=294912 (local.get $at))))
    (call $store
      (local.get $at)
      (local.get $sum)
      (i64.add
        (i64.add (local.get $high) (i64.load offset=294920 (local.get $at)))
        (i64.extend_i32_u (i64.lt_u (local.get $sum) (local.get $low))))))

  ;; Element by element; `stride` is bytes from one element of right to the next, 0 for the same one everywhere.

  ;; total = left + right
  (func (export "add") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32) (local $low i64) (local $added i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      (local.set $added (i64.load offset=32768 (local.get $from)))
      (local.set $low (i64.add (i64.load (local.get $at)) (local.get $added)))
      (call $store
        (local.get $at)
        (local.get $low)
        (i64.add
          (i64.add (i64.load offset=8 (local.get $at)) (i64.load offset=32776 (local.get $from)))
          (i64.extend_i32_u (i64.lt_u (local.get $low) (local.get $added)))))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left - right
  (func (export "subtract") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32) (local $low i64) (local $taken i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      ;; p - right has the other bits of right; it may be p itself.
      (local.set $taken (i64.xor (i64.load offset=32768 (local.get $from)) (i64.const -1)))
      (local.set $low (i64.add (i64.load (local.get $at)) (local.get $taken)))
      (call $store
        (local.get $at)
        (local.get $low)
        (i64.add
          (i64.add
            (i64.load offset=8 (local.get $at))
            (i64.xor (i64.load offset=32776 (local.get $from)) (i64.const 0x7fffffffffffffff)))
          (i64.extend_i32_u (i64.lt_u (local.get $low) (local.get $taken)))))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; The product of two elements, below 2 p.
  (func $product (param $aLow i64) (param $aHigh i64) (param $bLow i64) (param $bHigh i64) (result i64 i64)
    (local $a0 i64) (local $a1 i64) (local $a2 i64) (local $a3 i64)
    (local $b0 i64) (local $b1 i64) (local $b2 i64) (local $b3 i64)
    (local $r0 i64) (local $r1 i64) (local $r2 i64) (local $r3 i64)
    (local $r4 i64) (local $r5 i64) (local $r6 i64) (local $r7 i64) (local $t i64)
    (local.set $a0 (i64.and (local.get $aLow) (i64.const 0xffffffff)))
    (local.set $a1 (i64.shr_u (local.get $aLow) (i64.const 32)))
    (local.set $a2 (i64.and (local.get $aHigh) (i64.const 0xffffffff)))
    (local.set $a3 (i64.shr_u (local.get $aHigh) (i64.const 32)))
    (local.set $b0 (i64.and (local.get $bLow) (i64.const 0xffffffff)))
    (local.set $b1 (i64.shr_u (local.get $bLow) (i64.const 32)))
    (local.set $b2 (i64.and (local.get $bHigh) (i64.const 0xffffffff)))
    (local.set $b3 (i64.shr_u (local.get $bHigh) (i64.const 32)))
    ;; One row for each quarter of b: product, what stands there and what is carried fit 64 bits.
    (local.set $t (i64.mul (local.get $a0) (local.get $b0)))
    (local.set $r0 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t (i64.add (i64.mul (local.get $a1) (local.get $b0)) (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r1 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t (i64.add (i64.mul (local.get $a2) (local.get $b0)) (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r2 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t (i64.add (i64.mul (local.get $a3) (local.get $b0)) (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r3 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $r4 (i64.shr_u (local.get $t) (i64.const 32)))
    (local.set $t (i64.add (i64.mul (local.get $a0) (local.get $b1)) (local.get $r1)))
    (local.set $r1 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a1) (local.get $b1)) (local.get $r2))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r2 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a2) (local.get $b1)) (local.get $r3))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r3 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a3) (local.get $b1)) (local.get $r4))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r4 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $r5 (i64.shr_u (local.get $t) (i64.const 32)))
    (local.set $t (i64.add (i64.mul (local.get $a0) (local.get $b2)) (local.get $r2)))
    (local.set $r2 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a1) (local.get $b2)) (local.get $r3))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r3 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a2) (local.get $b2)) (local.get $r4))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r4 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a3) (local.get $b2)) (local.get $r5))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r5 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $r6 (i64.shr_u (local.get $t) (i64.const 32)))
    (local.set $t (i64.add (i64.mul (local.get $a0) (local.get $b3)) (local.get $r3)))
    (local.set $r3 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a1) (local.get $b3)) (local.get $r4))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r4 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a2) (local.get $b3)) (local.get $r5))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r5 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $t
      (i64.add
        (i64.add (i64.mul (local.get $a3) (local.get $b3)) (local.get $r6))
        (i64.shr_u (local.get $t) (i64.const 32))))
    (local.set $r6 (i64.and (local.get $t) (i64.const 0xffffffff)))
    (local.set $r7 (i64.shr_u (local.get $t) (i64.const 32)))
    ;; 2^128 = 2: the lower half, its highest bit at the lowest place, and twice the upper half, in $b0 and $b1.
    (local.set $a0 (i64.or (local.get $r0) (i64.shl (local.get $r1) (i64.const 32))))
    (local.set $a1 (i64.or (local.get $r2) (i64.shl (local.get $r3) (i64.const 32))))
    (local.set $t (i64.or (local.get $r4) (i64.shl (local.get $r5) (i64.const 32))))
    (local.set $b0 (i64.or (i64.shl (local.get $t) (i64.const 1)) (i64.shr_u (local.get $a1) (i64.const 63))))
    (local.set $b1
      (i64.or
        (i64.shl (i64.or (local.get $r6) (i64.shl (local.get $r7) (i64.const 32))) (i64.const 1))
        (i64.shr_u (local.get $t) (i64.const 63))))
    (local.set $a0 (i64.add (local.get $a0) (local.get $b0)))
    (local.get $a0)
    (i64.add
      (i64.add (i64.and (local.get $a1) (i64.const 0x7fffffffffffffff)) (local.get $b1))
      (i64.extend_i32_u (i64.lt_u (local.get $a0) (local.get $b0)))))

  ;; total = left right
  (func (export "multiply") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32) (local $low i64) (local $high i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      (call $product
        (i64.load (local.get $at))
        (i64.load offset=8 (local.get $at))
        (i64.load offset=32768 (local.get $from))
        (i64.load offset=32776 (local.get $from)))
      (local.set $high)
      (local.set $low)
      (call $store (local.get $at) (local.get $low) (local.get $high))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total += left right
  (func (export "multiplyAdd") (param $count i32) (param $stride i32)
    (local $at i32) (local $end i32) (local $from i32) (local $low i64) (local $high i64) (local $folded i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      (call $product
        (i64.load (local.get $at))
        (i64.load offset=8 (local.get $at))
        (i64.load offset=32768 (local.get $from))
        (i64.load offset=32776 (local.get $from)))
      (local.set $high)
      (local.set $low)
      ;; Up to p, for adding.
      (local.set $folded (i64.add (local.get $low) (i64.shr_u (local.get $high) (i64.const 63))))
      (call $addTo
        (local.get $at)
        (local.get $folded)
        (i64.add
          (i64.and (local.get $high) (i64.const 0x7fffffffffffffff))
          (i64.extend_i32_u (i64.lt_u (local.get $folded) (local.get $low)))))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left^(2^times), four elements at a time: cut into limbs once, and put together once.
  (func (export "squareRepeatedly") (param $count i32) (param $times i32)
    (local $at i32) (local $end i32) (local $left i32) (local $a v128) (local $b v128) (local $c v128)
    (local $d v128)
    (local $lowA v128) (local $lowB v128) (local $highA v128) (local $highB v128) (local $bits v128)
    (local $bits64 v128)
    (local $limb0 v128) (local $limb1 v128) (local $limb2 v128) (local $limb3 v128) (local $limb4 v128)
    (local $double0 v128) (local $double1 v128) (local $eight3 v128) (local $eight4 v128)
    (local $low0 v128) (local $low1 v128) (local $low2 v128) (local $low3 v128) (local $low4 v128)
    (local $high0 v128) (local $high1 v128) (local $high2 v128) (local $high3 v128) (local $high4 v128)
    (local.set $bits (v128.const i32x4 0x3ffffff 0x3ffffff 0x3ffffff 0x3ffffff))
    (local.set $bits64 (v128.const i64x2 0x3ffffff 0x3ffffff))
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      (local.set $a (v128.load (local.get $at)))
      (local.set $b (v128.load offset=16 (local.get $at)))
      (local.set $c (v128.load offset=32 (local.get $at)))
      (local.set $d (v128.load offset=48 (local.get $at)))
      (local.set $lowA (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $a) (local.get $b)))
      (local.set $lowB (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $c) (local.get $d)))
      (local.set $highA
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $a) (local.get $b)))
      (local.set $highB
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $c) (local.get $d)))
      (local.set $limb0
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $lowA) (local.get $lowB))
          (local.get $bits)))
      (local.set $limb1
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
            (i64x2.shr_u (local.get $lowA) (i32.const 26))
            (i64x2.shr_u (local.get $lowB) (i32.const 26)))
          (local.get $bits)))
      (local.set $limb2
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
            (v128.or
              (i64x2.shr_u (local.get $lowA) (i32.const 52))
              (i64x2.shl (local.get $highA) (i32.const 12)))
            (v128.or
              (i64x2.shr_u (local.get $lowB) (i32.const 52))
              (i64x2.shl (local.get $highB) (i32.const 12))))
          (local.get $bits)))
      (local.set $limb3
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
            (i64x2.shr_u (local.get $highA) (i32.const 14))
            (i64x2.shr_u (local.get $highB) (i32.const 14)))
          (local.get $bits)))
      (local.set $limb4
        (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
          (i64x2.shr_u (local.get $highA) (i32.const 40))
          (i64x2.shr_u (local.get $highB) (i32.const 40))))
      (local.set $left (local.get $times))
      (loop $square
        (local.set $double0 (i32x4.shl (local.get $limb0) (i32.const 1)))
        (local.set $double1 (i32x4.shl (local.get $limb1) (i32.const 1)))
        (local.set $eight3 (i32x4.shl (local.get $limb3) (i32.const 3)))
        (local.set $eight4 (i32x4.shl (local.get $limb4) (i32.const 3)))
        (local.set $low0
          (i64x2.add
            (i64x2.extmul_low_i32x4_u (local.get $limb0) (local.get $limb0))
            (i64x2.shl
              (i64x2.add
                (i64x2.extmul_low_i32x4_u (local.get $limb1) (local.get $eight4))
                (i64x2.extmul_low_i32x4_u (local.get $limb2) (local.get $eight3)))
              (i32.const 1))))
        (local.set $low1
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_low_i32x4_u (local.get $double0) (local.get $limb1))
              (i64x2.shl (i64x2.extmul_low_i32x4_u (local.get $limb2) (local.get $eight4)) (i32.const 1)))
            (i64x2.extmul_low_i32x4_u (local.get $limb3) (local.get $eight3))))
        (local.set $low2
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_low_i32x4_u (local.get $double0) (local.get $limb2))
              (i64x2.extmul_low_i32x4_u (local.get $limb1) (local.get $limb1)))
            (i64x2.shl (i64x2.extmul_low_i32x4_u (local.get $limb3) (local.get $eight4)) (i32.const 1))))
        (local.set $low3
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_low_i32x4_u (local.get $double0) (local.get $limb3))
              (i64x2.extmul_low_i32x4_u (local.get $double1) (local.get $limb2)))
            (i64x2.extmul_low_i32x4_u (local.get $limb4) (local.get $eight4))))
        (local.set $low4
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_low_i32x4_u (local.get $double0) (local.get $limb4))
              (i64x2.extmul_low_i32x4_u (local.get $double1) (local.get $limb3)))
            (i64x2.extmul_low_i32x4_u (local.get $limb2) (local.get $limb2))))
        (local.set $high0
          (i64x2.add
            (i64x2.extmul_high_i32x4_u (local.get $limb0) (local.get $limb0))
            (i64x2.shl
              (i64x2.add
                (i64x2.extmul_high_i32x4_u (local.get $limb1) (local.get $eight4))
                (i64x2.extmul_high_i32x4_u (local.get $limb2) (local.get $eight3)))
              (i32.const 1))))
        (local.set $high1
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_high_i32x4_u (local.get $double0) (local.get $limb1))
              (i64x2.shl (i64x2.extmul_high_i32x4_u (local.get $limb2) (local.get $eight4)) (i32.const 1)))
            (i64x2.extmul_high_i32x4_u (local.get $limb3) (local.get $eight3))))
        (local.set $high2
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_high_i32x4_u (local.get $double0) (local.get $limb2))
              (i64x2.extmul_high_i32x4_u (local.get $limb1) (local.get $limb1)))
            (i64x2.shl (i64x2.extmul_high_i32x4_u (local.get $limb3) (local.get $eight4)) (i32.const 1))))
        (local.set $high3
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_high_i32x4_u (local.get $double0) (local.get $limb3))
              (i64x2.extmul_high_i32x4_u (local.get $double1) (local.get $limb2)))
            (i64x2.extmul_high_i32x4_u (local.get $limb4) (local.get $eight4))))
        (local.set $high4
          (i64x2.add
            (i64x2.add
              (i64x2.extmul_high_i32x4_u (local.get $double0) (local.get $limb4))
              (i64x2.extmul_high_i32x4_u (local.get $double1) (local.get $limb3)))
            (i64x2.extmul_high_i32x4_u (local.get $limb2) (local.get $limb2))))
        ;; Carried to the next limb side by side, and then what little is left once more: up to 2^26 + 2^12.
        (local.set $a (i64x2.shl (i64x2.shr_u (local.get $low4) (i32.const 26)) (i32.const 3)))
        (local.set $low4
          (i64x2.add
            (v128.and (local.get $low4) (local.get $bits64))
            (i64x2.shr_u (local.get $low3) (i32.const 26))))
        (local.set $low3
          (i64x2.add
            (v128.and (local.get $low3) (local.get $bits64))
            (i64x2.shr_u (local.get $low2) (i32.const 26))))
        (local.set $low2
          (i64x2.add
            (v128.and (local.get $low2) (local.get $bits64))
            (i64x2.shr_u (local.get $low1) (i32.const 26))))
        (local.set $low1
          (i64x2.add
            (v128.and (local.get $low1) (local.get $bits64))
            (i64x2.shr_u (local.get $low0) (i32.const 26))))
        (local.set $low0 (i64x2.add (v128.and (local.get $low0) (local.get $bits64)) (local.get $a)))
        (local.set $b (i64x2.shl (i64x2.shr_u (local.get $high4) (i32.const 26)) (i32.const 3)))
        (local.set $high4
          (i64x2.add
            (v128.and (local.get $high4) (local.get $bits64))
            (i64x2.shr_u (local.get $high3) (i32.const 26))))
        (local.set $high3
          (i64x2.add
            (v128.and (local.get $high3) (local.get $bits64))
            (i64x2.shr_u (local.get $high2) (i32.const 26))))
        (local.set $high2
          (i64x2.add
            (v128.and (local.get $high2) (local.get $bits64))
            (i64x2.shr_u (local.get $high1) (i32.const 26))))
        (local.set $high1
          (i64x2.add
            (v128.and (local.get $high1) (local.get $bits64))
            (i64x2.shr_u (local.get $high0) (i32.const 26))))
        (local.set $high0 (i64x2.add (v128.and (local.get $high0) (local.get $bits64)) (local.get $b)))
        (local.set $a (i64x2.shl (i64x2.shr_u (local.get $low4) (i32.const 26)) (i32.const 3)))
        (local.set $low4
          (i64x2.add
            (v128.and (local.get $low4) (local.get $bits64))
            (i64x2.shr_u (local.get $low3) (i32.const 26))))
        (local.set $low3
          (i64x2.add
            (v128.and (local.get $low3) (local.get $bits64))
            (i64x2.shr_u (local.get $low2) (i32.const 26))))
        (local.set $low2
          (i64x2.add
            (v128.and (local.get $low2) (local.get $bits64))
            (i64x2.shr_u (local.get $low1) (i32.const 26))))
        (local.set $low1
          (i64x2.add
            (v128.and (local.get $low1) (local.get $bits64))
            (i64x2.shr_u (local.get $low0) (i32.const 26))))
        (local.set $low0 (i64x2.add (v128.and (local.get $low0) (local.get $bits64)) (local.get $a)))
        (local.set $b (i64x2.shl (i64x2.shr_u (local.get $high4) (i32.const 26)) (i32.const 3)))
        (local.set $high4
          (i64x2.add
            (v128.and (local.get $high4) (local.get $bits64))
            (i64x2.shr_u (local.get $high3) (i32.const 26))))
        (local.set $high3
          (i64x2.add
            (v128.and (local.get $high3) (local.get $bits64))
            (i64x2.shr_u (local.get $high2) (i32.const 26))))
        (local.set $high2
          (i64x2.add
            (v128.and (local.get $high2) (local.get $bits64))
            (i64x2.shr_u (local.get $high1) (i32.const 26))))
        (local.set $high1
          (i64x2.add
            (v128.and (local.get $high1) (local.get $bits64))
            (i64x2.shr_u (local.get $high0) (i32.const 26))))
        (local.set $high0 (i64x2.add (v128.and (local.get $high0) (local.get $bits64)) (local.get $b)))
        (local.set $limb0
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $low0) (local.get $high0)))
        (local.set $limb1
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $low1) (local.get $high1)))
        (local.set $limb2
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $low2) (local.get $high2)))
        (local.set $limb3
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $low3) (local.get $high3)))
        (local.set $limb4
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $low4) (local.get $high4)))
        (local.set $left (i32.sub (local.get $left) (i32.const 1)))
        (br_if $square (local.get $left)))
      (v128.store offset=294912 (local.get $at) (v128.const i64x2 0 0))
      (v128.store offset=294928 (local.get $at) (v128.const i64x2 0 0))
      (v128.store offset=294944 (local.get $at) (v128.const i64x2 0 0))
      (v128.store offset=294960 (local.get $at) (v128.const i64x2 0 0))
      (call $put
        (local.get $at)
        (i32.const 1)
        (local.get $low0)
        (local.get $low1)
        (local.get $low2)
        (local.get $low3)
        (local.get $low4))
      (call $put
        (i32.add (local.get $at) (i32.const 32))
        (i32.const 1)
        (local.get $high0)
        (local.get $high1)
        (local.get $high2)
        (local.get $high3)
        (local.get $high4))
      (local.set $at (i32.add (local.get $at) (i32.const 64)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; Cuts elements into limbs of 26 bits, the last of 23, four elements at a time: plane i has limb i of each, and the
  ;; ten planes after these the sums of two limbs, 0 and 1, 0 and 2, and so on. Where limbs a and b stand for numbers,
  ;; a_i b_j + a_j b_i is (a_i + a_j) (b_i + b_j) - a_i b_i - a_j b_j: 15 products for 25, and nothing is carried before
  ;; they have been added up.
  ;; @param plane bytes from one plane to the next
  (func $split (param $from i32) (param $count i32) (param $to i32) (param $plane i32)
    (local $end i32) (local $at i32) (local $a v128) (local $b v128) (local $c v128) (local $d v128)
    (local $lowA v128) (local $lowB v128) (local $highA v128) (local $highB v128) (local $bits v128)
    (local $limb0 v128) (local $limb1 v128) (local $limb2 v128) (local $limb3 v128) (local $limb4 v128)
    (local.set $bits (v128.const i32x4 0x3ffffff 0x3ffffff 0x3ffffff 0x3ffffff))
    (local.set $end (i32.add (local.get $from) (i32.shl (local.get $count) (i32.const 4))))
    (loop $next
      (local.set $a (v128.load (local.get $from)))
      (local.set $b (v128.load offset=16 (local.get $from)))
      (local.set $c (v128.load offset=32 (local.get $from)))
      (local.set $d (v128.load offset=48 (local.get $from)))
      (local.set $lowA (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $a) (local.get $b)))
      (local.set $lowB (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $c) (local.get $d)))
      (local.set $highA
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $a) (local.get $b)))
      (local.set $highB
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $c) (local.get $d)))
      (local.set $limb0
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27 (local.get $lowA) (local.get $lowB))
          (local.get $bits)))
      (local.set $limb1
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
            (i64x2.shr_u (local.get $lowA) (i32.const 26))
            (i64x2.shr_u (local.get $lowB) (i32.const 26)))
          (local.get $bits)))
      (local.set $limb2
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
            (v128.or
              (i64x2.shr_u (local.get $lowA) (i32.const 52))
              (i64x2.shl (local.get $highA) (i32.const 12)))
            (v128.or
              (i64x2.shr_u (local.get $lowB) (i32.const 52))
              (i64x2.shl (local.get $highB) (i32.const 12))))
          (local.get $bits)))
      (local.set $limb3
        (v128.and
          (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
            (i64x2.shr_u (local.get $highA) (i32.const 14))
            (i64x2.shr_u (local.get $highB) (i32.const 14)))
          (local.get $bits)))
      (local.set $limb4
        (i8x16.shuffle 0 1 2 3 8 9 10 11 16 17 18 19 24 25 26 27
          (i64x2.shr_u (local.get $highA) (i32.const 40))
          (i64x2.shr_u (local.get $highB) (i32.const 40))))
      (local.set $at (local.get $to))
      (v128.store (local.get $at) (local.get $limb0))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (local.get $limb1))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (local.get $limb2))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (local.get $limb3))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (local.get $limb4))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb0) (local.get $limb1)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb0) (local.get $limb2)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb0) (local.get $limb3)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb0) (local.get $limb4)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb1) (local.get $limb2)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb1) (local.get $limb3)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb1) (local.get $limb4)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb2) (local.get $limb3)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb2) (local.get $limb4)))
      (local.set $at (i32.add (local.get $at) (local.get $plane)))
      (v128.store (local.get $at) (i32x4.add (local.get $limb3) (local.get $limb4)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (local.set $from (i32.add (local.get $from) (i32.const 64)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end)))))

  ;; total += one element or two, given in limbs of 26 bits that are below 2^30.
  (func $put (param $to i32) (param $both i32)
    (param $limb0 v128) (param $limb1 v128) (param $limb2 v128) (param $limb3 v128) (param $limb4 v128)
    (local $bits v128)
    (local.set $bits (v128.const i64x2 0x3ffffff 0x3ffffff))
    (local.set $limb1 (i64x2.add (local.get $limb1) (i64x2.shr_u (local.get $limb0) (i32.const 26))))
    (local.set $limb2 (i64x2.add (local.get $limb2) (i64x2.shr_u (local.get $limb1) (i32.const 26))))
    (local.set $limb3 (i64x2.add (local.get $limb3) (i64x2.shr_u (local.get $limb2) (i32.const 26))))
    (local.set $limb4 (i64x2.add (local.get $limb4) (i64x2.shr_u (local.get $limb3) (i32.const 26))))
    ;; 2^127 = 1: what is above goes to the first limb, and once more, where it can be no more than 1.
    (local.set $limb0
      (i64x2.add
        (v128.and (local.get $limb0) (local.get $bits))
        (i64x2.shr_u (local.get $limb4) (i32.const 23))))
    (local.set $limb1
      (i64x2.add
        (v128.and (local.get $limb1) (local.get $bits))
        (i64x2.shr_u (local.get $limb0) (i32.const 26))))
    (local.set $limb2
      (i64x2.add
        (v128.and (local.get $limb2) (local.get $bits))
        (i64x2.shr_u (local.get $limb1) (i32.const 26))))
    (local.set $limb3
      (i64x2.add
        (v128.and (local.get $limb3) (local.get $bits))
        (i64x2.shr_u (local.get $limb2) (i32.const 26))))
    (local.set $limb4
      (i64x2.add
        (v128.and (local.get $limb4) (v128.const i64x2 0x7fffff 0x7fffff))
        (i64x2.shr_u (local.get $limb3) (i32.const 26))))
    (local.set $limb0
      (i64x2.add
        (v128.and (local.get $limb0) (local.get $bits))
        (i64x2.shr_u (local.get $limb4) (i32.const 23))))
    (local.set $limb2 (v128.and (local.get $limb2) (local.get $bits)))
    ;; As two words.
    (local.set $limb0
      (v128.or
        (v128.or (local.get $limb0) (i64x2.shl (v128.and (local.get $limb1) (local.get $bits)) (i32.const 26)))
        (i64x2.shl (local.get $limb2) (i32.const 52))))
    (local.set $limb4
      (v128.or
        (v128.or
          (i64x2.shr_u (local.get $limb2) (i32.const 12))
          (i64x2.shl (v128.and (local.get $limb3) (local.get $bits)) (i32.const 14)))
        (i64x2.shl (v128.and (local.get $limb4) (v128.const i64x2 0x7fffff 0x7fffff)) (i32.const 40))))
    (call $addTo
      (local.get $to)
      (i64x2.extract_lane 0 (local.get $limb0))
      (i64x2.extract_lane 0 (local.get $limb4)))
    (if (local.get $both)
      (then
        (call $addTo
          (i32.add (local.get $to) (i32.const 16))
          (i64x2.extract_lane 1 (local.get $limb0))
          (i64x2.extract_lane 1 (local.get $limb4))))))

  ;; What the sums of 15 products say of two elements, $at being 0 or 16 for the first or the last two: both are added
  ;; to total, the second one only where $both is set.
  (func $carry (param $at i32) (param $to i32) (param $both i32)
    (local $square0 v128) (local $square1 v128) (local $square2 v128) (local $square3 v128)
    (local $square4 v128)
    (local $limb0 v128) (local $limb1 v128) (local $limb2 v128) (local $limb3 v128) (local $limb4 v128)
    (local $limb5 v128) (local $limb6 v128) (local $limb7 v128) (local $limb8 v128) (local $above v128)
    (local $bits v128)
    (local.set $bits (v128.const i64x2 0x3ffffff 0x3ffffff))
    (local.set $square0 (v128.load offset=557056 (local.get $at)))
    (local.set $square1 (v128.load offset=557088 (local.get $at)))
    (local.set $square2 (v128.load offset=557120 (local.get $at)))
    (local.set $square3 (v128.load offset=557152 (local.get $at)))
    (local.set $square4 (v128.load offset=557184 (local.get $at)))
    (local.set $limb0 (local.get $square0))
    (local.set $limb1
      (i64x2.add
        (i64x2.sub
          (i64x2.sub (v128.load offset=557216 (local.get $at)) (local.get $square0))
          (local.get $square1))
        (i64x2.shr_u (local.get $limb0) (i32.const 26))))
    (local.set $limb2
      (i64x2.add
        (i64x2.add
          (local.get $square1)
          (i64x2.sub
            (i64x2.sub (v128.load offset=557248 (local.get $at)) (local.get $square0))
            (local.get $square2)))
        (i64x2.shr_u (local.get $limb1) (i32.const 26))))
    (local.set $limb3
      (i64x2.add
        (i64x2.add
          (i64x2.sub
            (i64x2.sub (v128.load offset=557280 (local.get $at)) (local.get $square0))
            (local.get $square3))
          (i64x2.sub
            (i64x2.sub (v128.load offset=557344 (local.get $at)) (local.get $square1))
            (local.get $square2)))
        (i64x2.shr_u (local.get $limb2) (i32.const 26))))
    (local.set $limb4
      (i64x2.add
        (i64x2.add
          (i64x2.add
            (local.get $square2)
            (i64x2.sub
              (i64x2.sub (v128.load offset=557312 (local.get $at)) (local.get $square0))
              (local.get $square4)))
          (i64x2.sub
            (i64x2.sub (v128.load offset=557376 (local.get $at)) (local.get $square1))
            (local.get $square3)))
        (i64x2.shr_u (local.get $limb3) (i32.const 26))))
    (local.set $limb5
      (i64x2.add
        (i64x2.add
          (i64x2.sub
            (i64x2.sub (v128.load offset=557408 (local.get $at)) (local.get $square1))
            (local.get $square4))
          (i64x2.sub
            (i64x2.sub (v128.load offset=557440 (local.get $at)) (local.get $square2))
            (local.get $square3)))
        (i64x2.shr_u (local.get $limb4) (i32.const 26))))
    (local.set $limb6
      (i64x2.add
        (i64x2.add
          (local.get $square3)
          (i64x2.sub
            (i64x2.sub (v128.load offset=557472 (local.get $at)) (local.get $square2))
            (local.get $square4)))
        (i64x2.shr_u (local.get $limb5) (i32.const 26))))
    (local.set $limb7
      (i64x2.add
        (i64x2.sub
          (i64x2.sub (v128.load offset=557504 (local.get $at)) (local.get $square3))
          (local.get $square4))
        (i64x2.shr_u (local.get $limb6) (i32.const 26))))
    (local.set $limb8 (i64x2.add (local.get $square4) (i64x2.shr_u (local.get $limb7) (i32.const 26))))
    (local.set $above (i64x2.shr_u (local.get $limb8) (i32.const 26)))
    ;; 2^130 = 8: nothing is above 2^30 now.
    (call $put
      (local.get $to)
      (local.get $both)
      (i64x2.add
        (i64x2.add
          (v128.and (local.get $limb0) (local.get $bits))
          (i64x2.shl (v128.and (local.get $limb5) (local.get $bits)) (i32.const 3)))
        (i64x2.shl (i64x2.shr_u (local.get $above) (i32.const 26)) (i32.const 6)))
      (i64x2.add
        (v128.and (local.get $limb1) (local.get $bits))
        (i64x2.shl (v128.and (local.get $limb6) (local.get $bits)) (i32.const 3)))
      (i64x2.add
        (v128.and (local.get $limb2) (local.get $bits))
        (i64x2.shl (v128.and (local.get $limb7) (local.get $bits)) (i32.const 3)))
      (i64x2.add
        (v128.and (local.get $limb3) (local.get $bits))
        (i64x2.shl (v128.and (local.get $limb8) (local.get $bits)) (i32.const 3)))
      (i64x2.add (v128.and (local.get $limb4) (local.get $bits)) (i64x2.shl (v128.and (local.get $above) (local.get $bits)) (i32.const 3)))))

  ;; The planes of a matrix by rows, in which each row is filled up to a multiple of four elements.
  (func $splitRows (param $from i32) (param $rows i32) (param $columns i32) (param $to i32)
    (local $row i32) (local $plane i32)
    (local.set $row (call $rowBytes (local.get $columns)))
    (local.set $plane (call $planeBytes (local.get $rows) (local.get $columns)))
    (loop $next
      (call $split (local.get $from) (local.get $columns) (local.get $to) (local.get $plane))
      (local.set $from (i32.add (local.get $from) (i32.shl (local.get $columns) (i32.const 4))))
      (local.set $to (i32.add (local.get $to) (local.get $row)))
      (local.set $rows (i32.sub (local.get $rows) (i32.const 1)))
      (br_if $next (local.get $rows))))

  ;; Of a row in a plane.
  (func $rowBytes (param $columns i32) (result i32)
    (i32.and (i32.add (i32.shl (local.get $columns) (i32.const 2)) (i32.const 15)) (i32.const -16)))

  ;; From one plane to the next: 64 more than the rows have, or planes of some shapes would all need the same few lines
  ;; of the processor's cache.
  (func $planeBytes (param $rows i32) (param $columns i32) (result i32)
    (i32.add (i32.mul (local.get $rows) (call $rowBytes (local.get $columns))) (i32.const 64)))

  ;; total += left right, as matrices by rows: rows x inner times inner x columns. Inner is up to 512; with rows
  ;; filled up to multiples of four, left has up to 4,096 elements and right up to 8,192.
  (func (export "multiplyMatrices") (param $rows i32) (param $inner i32) (param $columns i32)
    (call $splitRows (i32.const 0) (local.get $rows) (local.get $inner) (i32.const 589824))
    (if (i32.eq (local.get $columns) (i32.const 1))
      (then (call $multiplyVector (local.get $rows) (local.get $inner)))
      (else
        (call $splitRows (i32.const 32768) (local.get $inner) (local.get $columns) (i32.const 836544))
        (call $multiplyPlanes (local.get $rows) (local.get $inner) (local.get $columns)))))

  ;; A product with one column: four neighbours of a row at a time.
  (func $multiplyVector (param $rows i32) (param $inner i32)
    (local $row i32) (local $leftPlane i32) (local $left i32) (local $right i32) (local $rightEnd i32)
    (local $from i32) (local $to i32) (local $sum i32) (local $a v128) (local $b v128) (local $low v128)
    (local $high v128)
    ;; What follows a row of left in its last four meets zeros.
    (local.set $from (i32.shl (local.get $inner) (i32.const 4)))
    (v128.store offset=32768 (local.get $from) (v128.const i64x2 0 0))
    (v128.store offset=32784 (local.get $from) (v128.const i64x2 0 0))
    (v128.store offset=32800 (local.get $from) (v128.const i64x2 0 0))
    (call $splitRows (i32.const 32768) (i32.const 1) (local.get $inner) (i32.const 836544))
    (local.set $row (call $rowBytes (local.get $inner)))
    (local.set $leftPlane (call $planeBytes (local.get $rows) (local.get $inner)))
    (local.set $from (i32.const 589824))
    (loop $nextRow
      (local.set $sum (i32.const 0))
      (local.set $left (local.get $from))
      (local.set $right (i32.const 836544))
      (loop $nextPlane
        (local.set $low (v128.const i64x2 0 0))
        (local.set $high (v128.const i64x2 0 0))
        (local.set $rightEnd (i32.add (local.get $right) (local.get $row)))
        (loop $next
          (local.set $a (v128.load (local.get $left)))
          (local.set $b (v128.load (local.get $right)))
          (local.set $low (i64x2.add (local.get $low) (i64x2.extmul_low_i32x4_u (local.get $a) (local.get $b))))
          (local.set $high
            (i64x2.add (local.get $high) (i64x2.extmul_high_i32x4_u (local.get $a) (local.get $b))))
          (local.set $left (i32.add (local.get $left) (i32.const 16)))
          (local.set $right (i32.add (local.get $right) (i32.const 16)))
          (br_if $next (i32.lt_u (local.get $right) (local.get $rightEnd))))
        (local.set $low (i64x2.add (local.get $low) (local.get $high)))
        (i64.store offset=557056 (local.get $sum)
          (i64.add (i64x2.extract_lane 0 (local.get $low)) (i64x2.extract_lane 1 (local.get $low))))
        (local.set $left (i32.add (local.get $left) (i32.sub (local.get $leftPlane) (local.get $row))))
        (local.set $right (i32.add (local.get $right) (i32.const 64)))
        (local.set $sum (i32.add (local.get $sum) (i32.const 32)))
        (br_if $nextPlane (i32.lt_u (local.get $sum) (i32.const 480))))
      (call $carry (i32.const 0) (local.get $to) (i32.const 0))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (local.set $from (i32.add (local.get $from) (local.get $row)))
      (local.set $rows (i32.sub (local.get $rows) (i32.const 1)))
      (br_if $nextRow (local.get $rows))))

  ;; Four columns at a time, and for them row after row.
  (func $multiplyPlanes (param $rows i32) (param $inner i32) (param $columns i32)
    (local $leftRow i32) (local $rightRow i32) (local $leftPlane i32) (local $rightPlane i32)
    (local $row i32) (local $rowsEnd i32) (local $left i32) (local $leftEnd i32) (local $right i32)
    (local $leftAt i32) (local $rightAt i32) (local $from i32) (local $to i32) (local $firstTo i32)
    (local $sum i32)
    (local $totalRow i32)
    (local $a v128) (local $b v128) (local $low v128) (local $high v128)
    (local.set $leftRow (call $rowBytes (local.get $inner)))
    (local.set $rightRow (call $rowBytes (local.get $columns)))
    (local.set $leftPlane (call $planeBytes (local.get $rows) (local.get $inner)))
    (local.set $rightPlane (call $planeBytes (local.get $inner) (local.get $columns)))
    (local.set $rowsEnd (i32.add (i32.const 589824) (i32.mul (local.get $rows) (local.get $leftRow))))
    (local.set $inner (i32.shl (local.get $inner) (i32.const 2)))
    (local.set $totalRow (i32.shl (local.get $columns) (i32.const 4)))
    (local.set $from (i32.const 836544))
    (loop $nextColumns
      (local.set $row (i32.const 589824))
      (local.set $to (local.get $firstTo))
      (loop $nextRow
        (local.set $sum (i32.const 0))
        (local.set $left (local.get $row))
        (local.set $right (local.get $from))
        (loop $nextPlane
          (local.set $low (v128.const i64x2 0 0))
          (local.set $high (v128.const i64x2 0 0))
          (local.set $leftAt (local.get $left))
          (local.set $rightAt (local.get $right))
          (local.set $leftEnd (i32.add (local.get $left) (local.get $inner)))
          (loop $next
            (local.set $a (v128.load32_splat (local.get $leftAt)))
            (local.set $b (v128.load (local.get $rightAt)))
            (local.set $low
              (i64x2.add (local.get $low) (i64x2.extmul_low_i32x4_u (local.get $a) (local.get $b))))
            (local.set $high
              (i64x2.add (local.get $high) (i64x2.extmul_high_i32x4_u (local.get $a) (local.get $b))))
            (local.set $rightAt (i32.add (local.get $rightAt) (local.get $rightRow)))
            (local.set $leftAt (i32.add (local.get $leftAt) (i32.const 4)))
            (br_if $next (i32.lt_u (local.get $leftAt) (local.get $leftEnd))))
          (v128.store offset=557056 (local.get $sum) (local.get $low))
          (v128.store offset=557072 (local.get $sum) (local.get $high))
          (local.set $left (i32.add (local.get $left) (local.get $leftPlane)))
          (local.set $right (i32.add (local.get $right) (local.get $rightPlane)))
          (local.set $sum (i32.add (local.get $sum) (i32.const 32)))
          (br_if $nextPlane (i32.lt_u (local.get $sum) (i32.const 480))))
        (call $carry (i32.const 0) (local.get $to) (i32.gt_u (local.get $columns) (i32.const 1)))
        (if (i32.gt_u (local.get $columns) (i32.const 2))
          (then
            (call $carry
              (i32.const 16)
              (i32.add (local.get $to) (i32.const 32))
              (i32.gt_u (local.get $columns) (i32.const 3)))))
        (local.set $to (i32.add (local.get $to) (local.get $totalRow)))
        (local.set $row (i32.add (local.get $row) (local.get $leftRow)))
        (br_if $nextRow (i32.lt_u (local.get $row) (local.get $rowsEnd))))
      (local.set $from (i32.add (local.get $from) (i32.const 16)))
      (local.set $firstTo (i32.add (local.get $firstTo) (i32.const 64)))
      (local.set $columns (i32.sub (local.get $columns) (i32.const 4)))
      (br_if $nextColumns (i32.gt_s (local.get $columns) (i32.const 0)))))

  ;; total += the rows of right, each cut to the bits of a mask and times its factor. Left has 8 bytes for each: the
  ;; factor, and all ones where it is negative, for the other bits of an element are p less it. Factors add up to less
  ;; than 2^31.
  ;; @param stride bytes from one row to the next
  (func (export "addBits")
    (param $rows i32) (param $bytes i32) (param $stride i32) (param $maskLow i64) (param $maskHigh i64)
    (local $at i32) (local $factor i32) (local $factorsEnd i32) (local $from i32)
    (local $value v128) (local $times v128) (local $mask v128) (local $first v128) (local $second v128)
    (local $r0 i64) (local $r1 i64) (local $r2 i64) (local $r3 i64)
    (local.set $mask
      (i64x2.replace_lane 1 (i64x2.splat (local.get $maskLow)) (local.get $maskHigh)))
    (local.set $factorsEnd (i32.shl (local.get $rows) (i32.const 3)))
    (loop $nextColumn
      (local.set $first (v128.const i64x2 0 0))
      (local.set $second (v128.const i64x2 0 0))
      (local.set $from (local.get $at))
      (local.set $factor (i32.const 0))
      (loop $next
        (local.set $value
          (v128.xor
            (v128.and (v128.load offset=32768 (local.get $from)) (local.get $mask))
            (v128.and (v128.load32_splat offset=4 (local.get $factor)) (v128.const i64x2 -1 0x7fffffffffffffff))))
        (local.set $times (v128.load32_splat (local.get $factor)))
        (local.set $first
          (i64x2.add (local.get $first) (i64x2.extmul_low_i32x4_u (local.get $value) (local.get $times))))
        (local.set $second
          (i64x2.add (local.get $second) (i64x2.extmul_high_i32x4_u (local.get $value) (local.get $times))))
        (local.set $from (i32.add (local.get $from) (local.get $stride)))
        (local.set $factor (i32.add (local.get $factor) (i32.const 8)))
        (br_if $next (i32.lt_u (local.get $factor) (local.get $factorsEnd))))
      (local.set $r0 (i64x2.extract_lane 0 (local.get $first)))
      (local.set $r1 (i64x2.extract_lane 1 (local.get $first)))
      (local.set $r2 (i64x2.extract_lane 0 (local.get $second)))
      (local.set $r3 (i64x2.extract_lane 1 (local.get $second)))
      ;; All below 2^63: what is above 32 bits goes to the next, and above 2^127 to the first.
      (local.set $r1 (i64.add (local.get $r1) (i64.shr_u (local.get $r0) (i64.const 32))))
      (local.set $r2 (i64.add (local.get $r2) (i64.shr_u (local.get $r1) (i64.const 32))))
      (local.set $r3 (i64.add (local.get $r3) (i64.shr_u (local.get $r2) (i64.const 32))))
      (local.set $r0
        (i64.or
          (i64.and (local.get $r0) (i64.const 0xffffffff))
          (i64.shl (local.get $r1) (i64.const 32))))
      (local.set $r1 (i64.add (local.get $r0) (i64.shr_u (local.get $r3) (i64.const 31))))
      (local.set $r2
        (i64.add
          (i64.or
            (i64.and (local.get $r2) (i64.const 0xffffffff))
            (i64.shl (i64.and (local.get $r3) (i64.const 0x7fffffff)) (i64.const 32)))
          (i64.extend_i32_u (i64.lt_u (local.get $r1) (local.get $r0)))))
      (local.set $r0 (i64.add (local.get $r1) (i64.shr_u (local.get $r2) (i64.const 63))))
      (call $addTo
        (local.get $at)
        (local.get $r0)
        (i64.and (local.get $r2) (i64.const 0x7fffffffffffffff)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $nextColumn (i32.lt_u (local.get $at) (local.get $bytes)))))

  ;; total = the lowest 127 bits of left, p as zero
  (func (export "reduceBits") (param $count i32)
    (local $at i32) (local $end i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      (call $store
        (local.get $at)
        (i64.load (local.get $at))
        (i64.and (i64.load offset=8 (local.get $at)) (i64.const 0x7fffffffffffffff)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; How many elements of left are not below p.
  (func (export "countUnreduced") (param $count i32) (result i32)
    (local $at i32) (local $end i32) (local $found i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (loop $next
      (local.set $found
        (i32.add
          (local.get $found)
          (i32.or
            (i64.gt_u (i64.load offset=8 (local.get $at)) (i64.const 0x7fffffffffffffff))
            (i32.and
              (i64.eq (i64.load offset=8 (local.get $at)) (i64.const 0x7fffffffffffffff))
              (i64.eq (i64.load (local.get $at)) (i64.const -1))))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $found))

  ;; total = `bits` elements for each of left, its bits from `first` on, lowest first
  (func (export "splitBits") (param $count i32) (param $first i32) (param $bits i32)
    (local $at i32) (local $end i32) (local $to i32) (local $bit i32) (local $bitsEnd i32)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    (local.set $bitsEnd (i32.add (local.get $first) (local.get $bits)))
    (loop $next
      (local.set $bit (local.get $first))
      (loop $nextBit
        (i64.store offset=294912 (local.get $to)
          (i64.and
            (i64.shr_u
              (i64.load
                (i32.add (local.get $at) (i32.shl (i32.shr_u (local.get $bit) (i32.const 6)) (i32.const 3))))
              (i64.extend_i32_u (local.get $bit)))
            (i64.const 1)))
        (i64.store offset=294920 (local.get $to) (i64.const 0))
        (local.set $to (i32.add (local.get $to) (i32.const 16)))
        (local.set $bit (i32.add (local.get $bit) (i32.const 1)))
        (br_if $nextBit (i32.lt_u (local.get $bit) (local.get $bitsEnd))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left / 2^shift, rounded down; shift below 127
  (func (export "shiftRight") (param $count i32) (param $shift i32)
    (local $at i32) (local $end i32) (local $low i64) (local $high i64) (local $by i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 4)))
    ;; Shifts count modulo 64: what comes from the upper word goes 1 and then 63 less `shift` places to the left.
    (local.set $by (i64.extend_i32_u (local.get $shift)))
    (loop $next
      (local.set $low (i64.load (local.get $at)))
      (local.set $high (i64.load offset=8 (local.get $at)))
      (if (i32.ge_u (local.get $shift) (i32.const 64))
        (then
          (local.set $low (local.get $high))
          (local.set $high (i64.const 0))))
      (i64.store offset=294912 (local.get $at)
        (i64.or
          (i64.shr_u (local.get $low) (local.get $by))
          (i64.shl
            (i64.shl (local.get $high) (i64.const 1))
            (i64.xor (local.get $by) (i64.const 63)))))
      (i64.store offset=294920 (local.get $at) (i64.shr_u (local.get $high) (local.get $by)))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; total = left, a word each, as whole doubles below 2^63 in absolute value
  (func (export "fromDoubles") (param $count i32)
    (local $at i32) (local $end i32) (local $to i32) (local $value i64) (local $sign i64)
    (local.set $end (i32.shl (local.get $count) (i32.const 3)))
    (loop $next
      (local.set $value (i64.trunc_sat_f64_s (f64.load (local.get $at))))
      (local.set $sign (i64.shr_s (local.get $value) (i64.const 63)))
      ;; v below zero is p + v = 2^127 - 1 + v: v - 1, its sign continued up to bit 126.
      (i64.store offset=294912 (local.get $to) (i64.add (local.get $value) (local.get $sign)))
      (i64.store offset=294920 (local.get $to) (i64.shr_u (local.get $sign) (i64.const 1)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))))
