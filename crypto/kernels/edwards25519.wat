;; Arithmetic modulo p = 2^255 - 19 and on edwards25519, the curve underlying ristretto255 (RFC 9496), for
;; multi-scalar multiplication (elementSums.ts). Branches and lookups depend on the scalars, so never use it
;; with keys.
;;
;; A field element has ten signed 32-bit limbs of 26, 25, 26, ... bits, lowest first, padded with zeros to 48
;; bytes. Sums and differences of up to four products can be multiplied without reduction, since column sums
;; stay below 2^62. A point is X, Y, Z, T with x = X/Z, y = Y/Z, T = XY/Z (Hisil et al. 2008). An addend is a
;; point's Y + X, Y - X, Z, 2 d T. Each occupies 192 bytes.
;;
;; `npm run wasm` assembles this file into edwards25519Bytes.ts.
;;
;; Memory, in bytes:
;;        0  constants and variables of the caller (elementSums.ts)
;;     4096  variables of the functions below
;;     8192  free
(module
  (memory (export "memory") 1)

  ;; Reduces ten columns to limbs, each rounded to the nearest, and stores them.
  (func $store (param $to i32)
    (param $h0 i64) (param $h1 i64) (param $h2 i64) (param $h3 i64) (param $h4 i64)
    (param $h5 i64) (param $h6 i64) (param $h7 i64) (param $h8 i64) (param $h9 i64)
    (local $carry i64)
    (local.set $carry (i64.shr_s (i64.add (local.get $h0) (i64.const 33554432)) (i64.const 26)))
    (local.set $h1 (i64.add (local.get $h1) (local.get $carry)))
    (local.set $h0 (i64.sub (local.get $h0) (i64.shl (local.get $carry) (i64.const 26))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h4) (i64.const 33554432)) (i64.const 26)))
    (local.set $h5 (i64.add (local.get $h5) (local.get $carry)))
    (local.set $h4 (i64.sub (local.get $h4) (i64.shl (local.get $carry) (i64.const 26))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h1) (i64.const 16777216)) (i64.const 25)))
    (local.set $h2 (i64.add (local.get $h2) (local.get $carry)))
    (local.set $h1 (i64.sub (local.get $h1) (i64.shl (local.get $carry) (i64.const 25))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h5) (i64.const 16777216)) (i64.const 25)))
    (local.set $h6 (i64.add (local.get $h6) (local.get $carry)))
    (local.set $h5 (i64.sub (local.get $h5) (i64.shl (local.get $carry) (i64.const 25))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h2) (i64.const 33554432)) (i64.const 26)))
    (local.set $h3 (i64.add (local.get $h3) (local.get $carry)))
    (local.set $h2 (i64.sub (local.get $h2) (i64.shl (local.get $carry) (i64.const 26))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h6) (i64.const 33554432)) (i64.const 26)))
    (local.set $h7 (i64.add (local.get $h7) (local.get $carry)))
    (local.set $h6 (i64.sub (local.get $h6) (i64.shl (local.get $carry) (i64.const 26))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h3) (i64.const 16777216)) (i64.const 25)))
    (local.set $h4 (i64.add (local.get $h4) (local.get $carry)))
    (local.set $h3 (i64.sub (local.get $h3) (i64.shl (local.get $carry) (i64.const 25))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h7) (i64.const 16777216)) (i64.const 25)))
    (local.set $h8 (i64.add (local.get $h8) (local.get $carry)))
    (local.set $h7 (i64.sub (local.get $h7) (i64.shl (local.get $carry) (i64.const 25))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h4) (i64.const 33554432)) (i64.const 26)))
    (local.set $h5 (i64.add (local.get $h5) (local.get $carry)))
    (local.set $h4 (i64.sub (local.get $h4) (i64.shl (local.get $carry) (i64.const 26))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h8) (i64.const 33554432)) (i64.const 26)))
    (local.set $h9 (i64.add (local.get $h9) (local.get $carry)))
    (local.set $h8 (i64.sub (local.get $h8) (i64.shl (local.get $carry) (i64.const 26))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h9) (i64.const 16777216)) (i64.const 25)))
    (local.set $h0 (i64.add (local.get $h0) (i64.mul (local.get $carry) (i64.const 19))))
    (local.set $h9 (i64.sub (local.get $h9) (i64.shl (local.get $carry) (i64.const 25))))
    (local.set $carry (i64.shr_s (i64.add (local.get $h0) (i64.const 33554432)) (i64.const 26)))
    (local.set $h1 (i64.add (local.get $h1) (local.get $carry)))
    (local.set $h0 (i64.sub (local.get $h0) (i64.shl (local.get $carry) (i64.const 26))))
    (i64.store32 (local.get $to) (local.get $h0))
    (i64.store32 offset=4 (local.get $to) (local.get $h1))
    (i64.store32 offset=8 (local.get $to) (local.get $h2))
    (i64.store32 offset=12 (local.get $to) (local.get $h3))
    (i64.store32 offset=16 (local.get $to) (local.get $h4))
    (i64.store32 offset=20 (local.get $to) (local.get $h5))
    (i64.store32 offset=24 (local.get $to) (local.get $h6))
    (i64.store32 offset=28 (local.get $to) (local.get $h7))
    (i64.store32 offset=32 (local.get $to) (local.get $h8))
    (i64.store32 offset=36 (local.get $to) (local.get $h9)))

  ;; to = a b. Products of two odd limbs count twice, those that go beyond the tenth column 19 times.
  (func $multiply (export "multiply") (param $to i32) (param $a i32) (param $b i32)
    (local $a0 i64) (local $a1 i64) (local $a2 i64) (local $a3 i64) (local $a4 i64) (local $a5 i64) (local $a6 i64) (local $a7 i64) (local $a8 i64) (local $a9 i64)
    (local $b0 i64) (local $b1 i64) (local $b2 i64) (local $b3 i64) (local $b4 i64) (local $b5 i64) (local $b6 i64) (local $b7 i64) (local $b8 i64) (local $b9 i64)
    (local $twice1 i64) (local $twice3 i64) (local $twice5 i64) (local $twice7 i64) (local $twice9 i64)
    (local $beyond1 i64) (local $beyond2 i64) (local $beyond3 i64) (local $beyond4 i64) (local $beyond5 i64) (local $beyond6 i64) (local $beyond7 i64) (local $beyond8 i64) (local $beyond9 i64)
    (local.set $a0 (i64.load32_s (local.get $a)))
    (local.set $a1 (i64.load32_s offset=4 (local.get $a)))
    (local.set $a2 (i64.load32_s offset=8 (local.get $a)))
    (local.set $a3 (i64.load32_s offset=12 (local.get $a)))
    (local.set $a4 (i64.load32_s offset=16 (local.get $a)))
    (local.set $a5 (i64.load32_s offset=20 (local.get $a)))
    (local.set $a6 (i64.load32_s offset=24 (local.get $a)))
    (local.set $a7 (i64.load32_s offset=28 (local.get $a)))
    (local.set $a8 (i64.load32_s offset=32 (local.get $a)))
    (local.set $a9 (i64.load32_s offset=36 (local.get $a)))
    (local.set $b0 (i64.load32_s (local.get $b)))
    (local.set $b1 (i64.load32_s offset=4 (local.get $b)))
    (local.set $b2 (i64.load32_s offset=8 (local.get $b)))
    (local.set $b3 (i64.load32_s offset=12 (local.get $b)))
    (local.set $b4 (i64.load32_s offset=16 (local.get $b)))
    (local.set $b5 (i64.load32_s offset=20 (local.get $b)))
    (local.set $b6 (i64.load32_s offset=24 (local.get $b)))
    (local.set $b7 (i64.load32_s offset=28 (local.get $b)))
    (local.set $b8 (i64.load32_s offset=32 (local.get $b)))
    (local.set $b9 (i64.load32_s offset=36 (local.get $b)))
    (local.set $twice1 (i64.shl (local.get $a1) (i64.const 1)))
    (local.set $twice3 (i64.shl (local.get $a3) (i64.const 1)))
    (local.set $twice5 (i64.shl (local.get $a5) (i64.const 1)))
    (local.set $twice7 (i64.shl (local.get $a7) (i64.const 1)))
    (local.set $twice9 (i64.shl (local.get $a9) (i64.const 1)))
    (local.set $beyond1 (i64.mul (local.get $b1) (i64.const 19)))
    (local.set $beyond2 (i64.mul (local.get $b2) (i64.const 19)))
    (local.set $beyond3 (i64.mul (local.get $b3) (i64.const 19)))
    (local.set $beyond4 (i64.mul (local.get $b4) (i64.const 19)))
    (local.set $beyond5 (i64.mul (local.get $b5) (i64.const 19)))
    (local.set $beyond6 (i64.mul (local.get $b6) (i64.const 19)))
    (local.set $beyond7 (i64.mul (local.get $b7) (i64.const 19)))
    (local.set $beyond8 (i64.mul (local.get $b8) (i64.const 19)))
    (local.set $beyond9 (i64.mul (local.get $b9) (i64.const 19)))
    local.get $to
    local.get $a0 local.get $b0 i64.mul local.get $twice1 local.get $beyond9 i64.mul i64.add
    local.get $a2 local.get $beyond8 i64.mul i64.add local.get $twice3 local.get $beyond7 i64.mul i64.add
    local.get $a4 local.get $beyond6 i64.mul i64.add local.get $twice5 local.get $beyond5 i64.mul i64.add
    local.get $a6 local.get $beyond4 i64.mul i64.add local.get $twice7 local.get $beyond3 i64.mul i64.add
    local.get $a8 local.get $beyond2 i64.mul i64.add local.get $twice9 local.get $beyond1 i64.mul i64.add
    local.get $a0 local.get $b1 i64.mul local.get $a1 local.get $b0 i64.mul i64.add
    local.get $a2 local.get $beyond9 i64.mul i64.add local.get $a3 local.get $beyond8 i64.mul i64.add
    local.get $a4 local.get $beyond7 i64.mul i64.add local.get $a5 local.get $beyond6 i64.mul i64.add
    local.get $a6 local.get $beyond5 i64.mul i64.add local.get $a7 local.get $beyond4 i64.mul i64.add
    local.get $a8 local.get $beyond3 i64.mul i64.add local.get $a9 local.get $beyond2 i64.mul i64.add
    local.get $a0 local.get $b2 i64.mul local.get $twice1 local.get $b1 i64.mul i64.add
    local.get $a2 local.get $b0 i64.mul i64.add local.get $twice3 local.get $beyond9 i64.mul i64.add
    local.get $a4 local.get $beyond8 i64.mul i64.add local.get $twice5 local.get $beyond7 i64.mul i64.add
    local.get $a6 local.get $beyond6 i64.mul i64.add local.get $twice7 local.get $beyond5 i64.mul i64.add
    local.get $a8 local.get $beyond4 i64.mul i64.add local.get $twice9 local.get $beyond3 i64.mul i64.add
    local.get $a0 local.get $b3 i64.mul local.get $a1 local.get $b2 i64.mul i64.add
    local.get $a2 local.get $b1 i64.mul i64.add local.get $a3 local.get $b0 i64.mul i64.add
    local.get $a4 local.get $beyond9 i64.mul i64.add local.get $a5 local.get $beyond8 i64.mul i64.add
    local.get $a6 local.get $beyond7 i64.mul i64.add local.get $a7 local.get $beyond6 i64.mul i64.add
    local.get $a8 local.get $beyond5 i64.mul i64.add local.get $a9 local.get $beyond4 i64.mul i64.add
    local.get $a0 local.get $b4 i64.mul local.get $twice1 local.get $b3 i64.mul i64.add
    local.get $a2 local.get $b2 i64.mul i64.add local.get $twice3 local.get $b1 i64.mul i64.add
    local.get $a4 local.get $b0 i64.mul i64.add local.get $twice5 local.get $beyond9 i64.mul i64.add
    local.get $a6 local.get $beyond8 i64.mul i64.add local.get $twice7 local.get $beyond7 i64.mul i64.add
    local.get $a8 local.get $beyond6 i64.mul i64.add local.get $twice9 local.get $beyond5 i64.mul i64.add
    local.get $a0 local.get $b5 i64.mul local.get $a1 local.get $b4 i64.mul i64.add
    local.get $a2 local.get $b3 i64.mul i64.add local.get $a3 local.get $b2 i64.mul i64.add
    local.get $a4 local.get $b1 i64.mul i64.add local.get $a5 local.get $b0 i64.mul i64.add
    local.get $a6 local.get $beyond9 i64.mul i64.add local.get $a7 local.get $beyond8 i64.mul i64.add
    local.get $a8 local.get $beyond7 i64.mul i64.add local.get $a9 local.get $beyond6 i64.mul i64.add
    local.get $a0 local.get $b6 i64.mul local.get $twice1 local.get $b5 i64.mul i64.add
    local.get $a2 local.get $b4 i64.mul i64.add local.get $twice3 local.get $b3 i64.mul i64.add
    local.get $a4 local.get $b2 i64.mul i64.add local.get $twice5 local.get $b1 i64.mul i64.add
    local.get $a6 local.get $b0 i64.mul i64.add local.get $twice7 local.get $beyond9 i64.mul i64.add
    local.get $a8 local.get $beyond8 i64.mul i64.add local.get $twice9 local.get $beyond7 i64.mul i64.add
    local.get $a0 local.get $b7 i64.mul local.get $a1 local.get $b6 i64.mul i64.add
    local.get $a2 local.get $b5 i64.mul i64.add local.get $a3 local.get $b4 i64.mul i64.add
    local.get $a4 local.get $b3 i64.mul i64.add local.get $a5 local.get $b2 i64.mul i64.add
    local.get $a6 local.get $b1 i64.mul i64.add local.get $a7 local.get $b0 i64.mul i64.add
    local.get $a8 local.get $beyond9 i64.mul i64.add local.get $a9 local.get $beyond8 i64.mul i64.add
    local.get $a0 local.get $b8 i64.mul local.get $twice1 local.get $b7 i64.mul i64.add
    local.get $a2 local.get $b6 i64.mul i64.add local.get $twice3 local.get $b5 i64.mul i64.add
    local.get $a4 local.get $b4 i64.mul i64.add local.get $twice5 local.get $b3 i64.mul i64.add
    local.get $a6 local.get $b2 i64.mul i64.add local.get $twice7 local.get $b1 i64.mul i64.add
    local.get $a8 local.get $b0 i64.mul i64.add local.get $twice9 local.get $beyond9 i64.mul i64.add
    local.get $a0 local.get $b9 i64.mul local.get $a1 local.get $b8 i64.mul i64.add
    local.get $a2 local.get $b7 i64.mul i64.add local.get $a3 local.get $b6 i64.mul i64.add
    local.get $a4 local.get $b5 i64.mul i64.add local.get $a5 local.get $b4 i64.mul i64.add
    local.get $a6 local.get $b3 i64.mul i64.add local.get $a7 local.get $b2 i64.mul i64.add
    local.get $a8 local.get $b1 i64.mul i64.add local.get $a9 local.get $b0 i64.mul i64.add
    call $store)

  ;; to = a a
  (func $square (export "square") (param $to i32) (param $a i32)
    (local $a0 i64) (local $a1 i64) (local $a2 i64) (local $a3 i64) (local $a4 i64) (local $a5 i64) (local $a6 i64) (local $a7 i64) (local $a8 i64) (local $a9 i64)
    (local $twice0 i64) (local $twice1 i64) (local $twice2 i64) (local $twice3 i64) (local $twice4 i64) (local $twice5 i64) (local $twice6 i64) (local $twice7 i64) (local $twice8 i64)
    (local $beyond5 i64) (local $beyond6 i64) (local $beyond7 i64) (local $beyond8 i64) (local $beyond9 i64)
    (local.set $a0 (i64.load32_s (local.get $a)))
    (local.set $a1 (i64.load32_s offset=4 (local.get $a)))
    (local.set $a2 (i64.load32_s offset=8 (local.get $a)))
    (local.set $a3 (i64.load32_s offset=12 (local.get $a)))
    (local.set $a4 (i64.load32_s offset=16 (local.get $a)))
    (local.set $a5 (i64.load32_s offset=20 (local.get $a)))
    (local.set $a6 (i64.load32_s offset=24 (local.get $a)))
    (local.set $a7 (i64.load32_s offset=28 (local.get $a)))
    (local.set $a8 (i64.load32_s offset=32 (local.get $a)))
    (local.set $a9 (i64.load32_s offset=36 (local.get $a)))
    (local.set $twice0 (i64.shl (local.get $a0) (i64.const 1)))
    (local.set $twice1 (i64.shl (local.get $a1) (i64.const 1)))
    (local.set $twice2 (i64.shl (local.get $a2) (i64.const 1)))
    (local.set $twice3 (i64.shl (local.get $a3) (i64.const 1)))
    (local.set $twice4 (i64.shl (local.get $a4) (i64.const 1)))
    (local.set $twice5 (i64.shl (local.get $a5) (i64.const 1)))
    (local.set $twice6 (i64.shl (local.get $a6) (i64.const 1)))
    (local.set $twice7 (i64.shl (local.get $a7) (i64.const 1)))
    (local.set $twice8 (i64.shl (local.get $a8) (i64.const 1)))
    (local.set $beyond5 (i64.mul (local.get $a5) (i64.const 38)))
    (local.set $beyond6 (i64.mul (local.get $a6) (i64.const 19)))
    (local.set $beyond7 (i64.mul (local.get $a7) (i64.const 38)))
    (local.set $beyond8 (i64.mul (local.get $a8) (i64.const 19)))
    (local.set $beyond9 (i64.mul (local.get $a9) (i64.const 38)))
    local.get $to
    local.get $a0 local.get $a0 i64.mul local.get $twice1 local.get $beyond9 i64.mul i64.add
    local.get $twice2 local.get $beyond8 i64.mul i64.add local.get $twice3 local.get $beyond7 i64.mul i64.add
    local.get $twice4 local.get $beyond6 i64.mul i64.add local.get $a5 local.get $beyond5 i64.mul i64.add
    local.get $twice0 local.get $a1 i64.mul local.get $a2 local.get $beyond9 i64.mul i64.add
    local.get $twice3 local.get $beyond8 i64.mul i64.add local.get $a4 local.get $beyond7 i64.mul i64.add
    local.get $twice5 local.get $beyond6 i64.mul i64.add
    local.get $twice0 local.get $a2 i64.mul local.get $twice1 local.get $a1 i64.mul i64.add
    local.get $twice3 local.get $beyond9 i64.mul i64.add local.get $twice4 local.get $beyond8 i64.mul i64.add
    local.get $twice5 local.get $beyond7 i64.mul i64.add local.get $a6 local.get $beyond6 i64.mul i64.add
    local.get $twice0 local.get $a3 i64.mul local.get $twice1 local.get $a2 i64.mul i64.add
    local.get $a4 local.get $beyond9 i64.mul i64.add local.get $twice5 local.get $beyond8 i64.mul i64.add
    local.get $a6 local.get $beyond7 i64.mul i64.add
    local.get $twice0 local.get $a4 i64.mul local.get $twice1 local.get $twice3 i64.mul i64.add
    local.get $a2 local.get $a2 i64.mul i64.add local.get $twice5 local.get $beyond9 i64.mul i64.add
    local.get $twice6 local.get $beyond8 i64.mul i64.add local.get $a7 local.get $beyond7 i64.mul i64.add
    local.get $twice0 local.get $a5 i64.mul local.get $twice1 local.get $a4 i64.mul i64.add
    local.get $twice2 local.get $a3 i64.mul i64.add local.get $a6 local.get $beyond9 i64.mul i64.add
    local.get $twice7 local.get $beyond8 i64.mul i64.add
    local.get $twice0 local.get $a6 i64.mul local.get $twice1 local.get $twice5 i64.mul i64.add
    local.get $twice2 local.get $a4 i64.mul i64.add local.get $twice3 local.get $a3 i64.mul i64.add
    local.get $twice7 local.get $beyond9 i64.mul i64.add local.get $a8 local.get $beyond8 i64.mul i64.add
    local.get $twice0 local.get $a7 i64.mul local.get $twice1 local.get $a6 i64.mul i64.add
    local.get $twice2 local.get $a5 i64.mul i64.add local.get $twice3 local.get $a4 i64.mul i64.add
    local.get $a8 local.get $beyond9 i64.mul i64.add
    local.get $twice0 local.get $a8 i64.mul local.get $twice1 local.get $twice7 i64.mul i64.add
    local.get $twice2 local.get $a6 i64.mul i64.add local.get $twice3 local.get $twice5 i64.mul i64.add
    local.get $a4 local.get $a4 i64.mul i64.add local.get $a9 local.get $beyond9 i64.mul i64.add
    local.get $twice0 local.get $a9 i64.mul local.get $twice1 local.get $a8 i64.mul i64.add
    local.get $twice2 local.get $a7 i64.mul i64.add local.get $twice3 local.get $a6 i64.mul i64.add
    local.get $twice4 local.get $a5 i64.mul i64.add
    call $store)

  ;; a to the power of 2^times, in place
  (func (export "squareTimes") (param $a i32) (param $times i32)
    (loop $again
      (call $square (local.get $a) (local.get $a))
      (local.set $times (i32.sub (local.get $times) (i32.const 1)))
      (br_if $again (local.get $times))))

  ;; to = a + b, not reduced
  (func $add (export "add") (param $to i32) (param $a i32) (param $b i32)
    (v128.store (local.get $to) (i32x4.add (v128.load (local.get $a)) (v128.load (local.get $b))))
    (v128.store offset=16 (local.get $to)
      (i32x4.add (v128.load offset=16 (local.get $a)) (v128.load offset=16 (local.get $b))))
    (v128.store offset=32 (local.get $to)
      (i32x4.add (v128.load offset=32 (local.get $a)) (v128.load offset=32 (local.get $b)))))

  ;; to = a - b, not reduced
  (func $subtract (export "subtract") (param $to i32) (param $a i32) (param $b i32)
    (v128.store (local.get $to) (i32x4.sub (v128.load (local.get $a)) (v128.load (local.get $b))))
    (v128.store offset=16 (local.get $to)
      (i32x4.sub (v128.load offset=16 (local.get $a)) (v128.load offset=16 (local.get $b))))
    (v128.store offset=32 (local.get $to)
      (i32x4.sub (v128.load offset=32 (local.get $a)) (v128.load offset=32 (local.get $b)))))

  ;; X, Y, Z, T of the point $to from X = E F, Y = G H, Z = F G, T = E H, where E, F, G, H are at 4096
  (func $complete (param $to i32)
    (call $multiply (local.get $to) (i32.const 4096) (i32.const 4144))
    (call $multiply (i32.add (local.get $to) (i32.const 48)) (i32.const 4192) (i32.const 4240))
    (call $multiply (i32.add (local.get $to) (i32.const 96)) (i32.const 4144) (i32.const 4192))
    (call $multiply (i32.add (local.get $to) (i32.const 144)) (i32.const 4096) (i32.const 4240)))

  ;; The point, twice, in place ("dbl-2008-hwcd").
  (func $double (export "double") (param $point i32)
    (local $y i32) (local $z i32)
    (local.set $y (i32.add (local.get $point) (i32.const 48)))
    (local.set $z (i32.add (local.get $point) (i32.const 96)))
    (call $add (i32.const 4096) (local.get $point) (local.get $y))
    (call $square (i32.const 4096) (i32.const 4096))
    (call $square (i32.const 4288) (local.get $point))
    (call $square (i32.const 4336) (local.get $y))
    (call $square (i32.const 4144) (local.get $z))
    ;; With signs turned in all of E, F, G, H, which changes no coordinate: H = XX + YY, G = YY - XX
    (call $add (i32.const 4240) (i32.const 4288) (i32.const 4336))
    (call $subtract (i32.const 4192) (i32.const 4336) (i32.const 4288))
    (call $subtract (i32.const 4096) (i32.const 4096) (i32.const 4240))
    (call $add (i32.const 4144) (i32.const 4144) (i32.const 4144))
    (call $subtract (i32.const 4144) (i32.const 4144) (i32.const 4192))
    (call $complete (local.get $point)))

  ;; Adds an addend to a point, in place, or takes it away ("add-2008-hwcd-3").
  (func $addTo (export "addTo") (param $point i32) (param $addend i32) (param $negative i32)
    (local $plus i32) (local $minus i32)
    ;; The negative of a point has -X and -T.
    (local.set $plus (select (i32.const 48) (i32.const 0) (local.get $negative)))
    (local.set $minus (i32.sub (i32.const 48) (local.get $plus)))
    (call $add (i32.const 4288) (i32.add (local.get $point) (i32.const 48)) (local.get $point))
    (call $multiply (i32.const 4288) (i32.const 4288) (i32.add (local.get $addend) (local.get $plus)))
    (call $subtract (i32.const 4336) (i32.add (local.get $point) (i32.const 48)) (local.get $point))
    (call $multiply (i32.const 4336) (i32.const 4336) (i32.add (local.get $addend) (local.get $minus)))
    (call $subtract (i32.const 4096) (i32.const 4288) (i32.const 4336))
    (call $add (i32.const 4240) (i32.const 4288) (i32.const 4336))
    (call $multiply (i32.const 4288)
      (i32.add (local.get $point) (i32.const 144)) (i32.add (local.get $addend) (i32.const 144)))
    (call $multiply (i32.const 4336)
      (i32.add (local.get $point) (i32.const 96)) (i32.add (local.get $addend) (i32.const 96)))
    (call $add (i32.const 4336) (i32.const 4336) (i32.const 4336))
    ;; F = 2 Z Z' - 2 d T T' and G = 2 Z Z' + 2 d T T', or the other way round
    (call $subtract (i32.add (i32.const 4144) (local.get $plus)) (i32.const 4336) (i32.const 4288))
    (call $add (i32.add (i32.const 4144) (local.get $minus)) (i32.const 4336) (i32.const 4288))
    (call $complete (local.get $point)))

  ;; The addend of a point; 2 d is at 0.
  (func $addendOf (export "addendOf") (param $to i32) (param $point i32)
    (call $add (local.get $to) (i32.add (local.get $point) (i32.const 48)) (local.get $point))
    (call $subtract (i32.add (local.get $to) (i32.const 48))
      (i32.add (local.get $point) (i32.const 48)) (local.get $point))
    (memory.copy (i32.add (local.get $to) (i32.const 96)) (i32.add (local.get $point) (i32.const 96)) (i32.const 48))
    (call $multiply (i32.add (local.get $to) (i32.const 144)) (i32.add (local.get $point) (i32.const 144)) (i32.const 0)))

  ;; Adds a point to another, in place.
  (func $addPoint (param $point i32) (param $other i32)
    (call $addendOf (i32.const 4608) (local.get $other))
    (call $addTo (local.get $point) (i32.const 4608) (i32.const 0)))

  ;; Makes points neutral.
  (func $clear (param $at i32) (param $points i32)
    (memory.fill (local.get $at) (i32.const 0) (i32.mul (local.get $points) (i32.const 192)))
    (loop $next
      (i32.store offset=48 (local.get $at) (i32.const 1))
      (i32.store offset=96 (local.get $at) (i32.const 1))
      (local.set $at (i32.add (local.get $at) (i32.const 192)))
      (local.set $points (i32.sub (local.get $points) (i32.const 1)))
      (br_if $next (local.get $points))))

  ;; The sum of addends, each so many times as its signed digits in base 2^bits say (Pippenger 1976), to $to.
  ;; Digits are 16-bit, from -2^(bits - 1) to 2^(bits - 1), `count` of them for the highest place first.
  ;; $buckets has room for 2^(bits - 1) points.
  (func (export "sum") (param $to i32) (param $addends i32) (param $digits i32) (param $buckets i32)
    (param $count i32) (param $bits i32) (param $places i32)
    (local $i i32) (local $digit i32) (local $last i32)
    (local.set $last
      (i32.add (local.get $buckets)
        (i32.mul (i32.sub (i32.shl (i32.const 1) (i32.sub (local.get $bits) (i32.const 1))) (i32.const 1)) (i32.const 192))))
    (call $clear (local.get $to) (i32.const 1))
    (loop $place
      (local.set $i (local.get $bits))
      (loop $doubling
        (call $double (local.get $to))
        (local.set $i (i32.sub (local.get $i) (i32.const 1)))
        (br_if $doubling (local.get $i)))
      (call $clear (local.get $buckets) (i32.shl (i32.const 1) (i32.sub (local.get $bits) (i32.const 1))))
      (loop $next
        (local.set $digit (i32.load16_s (local.get $digits)))
        (if (local.get $digit)
          (then
            (call $addTo
              (i32.add (local.get $buckets)
                (i32.mul
                  (i32.sub
                    (select
                      (i32.sub (i32.const 0) (local.get $digit))
                      (local.get $digit)
                      (i32.lt_s (local.get $digit) (i32.const 0)))
                    (i32.const 1))
                  (i32.const 192)))
              (i32.add (local.get $addends) (i32.mul (local.get $i) (i32.const 192)))
              (i32.lt_s (local.get $digit) (i32.const 0)))))
        (local.set $digits (i32.add (local.get $digits) (i32.const 2)))
        (local.set $i (i32.add (local.get $i) (i32.const 1)))
        (br_if $next (i32.lt_u (local.get $i) (local.get $count))))
      ;; Bucket b counts b times: the sum of what is in b and above, over all b.
      (call $clear (i32.const 4800) (i32.const 1))
      (local.set $i (local.get $last))
      (loop $bucket
        (call $addPoint (i32.const 4800) (local.get $i))
        (call $addPoint (local.get $to) (i32.const 4800))
        (local.set $i (i32.sub (local.get $i) (i32.const 192)))
        (br_if $bucket (i32.ge_u (local.get $i) (local.get $buckets))))
      (local.set $places (i32.sub (local.get $places) (i32.const 1)))
      (br_if $place (local.get $places)))))
