;; Evaluates sixteen polynomials over GF(2^8) in parallel at one public point, by Horner's rule (gf256.ts).
;; Multiplying by the point uses two lookups, in tables of its products with the low and high nibbles. The
;; lookups are register shuffles (PSHUFB, TBL), so secret bytes never address memory.
;;
;; `npm run wasm` assembles this file into gf256EvaluationBytes.ts.
;;
;; Memory, in bytes:
;;            0  products      32, of the point with 0 to 15 and with 0, 16, .. 240
;;           64  value         up to 128
;;          256  coefficients  255 rows of up to 128, lowest degree first
(module
  (memory (export "memory") 1 1)
  (global (export "productsAt") i32 (i32.const 0))
  (global (export "valueAt") i32 (i32.const 64))
  (global (export "coefficientsAt") i32 (i32.const 256))

  ;; @param rows  degree + 1
  ;; @param width bytes of a row, a multiple of 16
  (func (export "evaluate") (param $rows i32) (param $width i32)
    (local $low v128) (local $high v128) (local $nibbles v128) (local $value v128)
    (local $at i32) (local $column i32) (local $first i32)
    (local.set $low (v128.load (i32.const 0)))
    (local.set $high (v128.load (i32.const 16)))
    (local.set $nibbles (i8x16.splat (i32.const 15)))
    (loop $columns
      (local.set $value (v128.const i64x2 0 0))
      (local.set $first (i32.add (i32.const 256) (local.get $column)))
      (local.set $at (i32.add (local.get $first) (i32.mul (local.get $rows) (local.get $width))))
      (loop $degrees
        (local.set $at (i32.sub (local.get $at) (local.get $width)))
        (local.set $value
          (v128.xor
            (v128.xor
              (i8x16.swizzle (local.get $low) (v128.and (local.get $value) (local.get $nibbles)))
              (i8x16.swizzle (local.get $high) (i8x16.shr_u (local.get $value) (i32.const 4))))
            (v128.load (local.get $at))))
        (br_if $degrees (i32.gt_u (local.get $at) (local.get $first))))
      (v128.store offset=64 (local.get $column) (local.get $value))
      (local.set $column (i32.add (local.get $column) (i32.const 16)))
      (br_if $columns (i32.lt_u (local.get $column) (local.get $width)))))

  ;; value = the sum of the first rows, of 16 bytes, each times its factor; the factors follow the rows. By Horner's rule
  ;; over the factors' bits, each of which becomes a mask.
  (func (export "combine") (param $rows i32)
    (local $value v128) (local $bit v128) (local $row i32) (local $factors i32)
    (local.set $factors (i32.shl (local.get $rows) (i32.const 4)))
    (local.set $bit (i8x16.splat (i32.const 128)))
    (loop $bits
      (local.set $value
        (v128.xor
          (i8x16.add (local.get $value) (local.get $value))
          (v128.and (i8x16.shr_s (local.get $value) (i32.const 7)) (i8x16.splat (i32.const 27)))))
      (local.set $row (i32.const 0))
      (loop $next
        (local.set $value
          (v128.xor
            (local.get $value)
            (v128.and
              (v128.load offset=256 (i32.shl (local.get $row) (i32.const 4)))
              (i8x16.eq
                (v128.and (v128.load8_splat offset=256 (i32.add (local.get $factors) (local.get $row))) (local.get $bit))
                (local.get $bit)))))
        (br_if $next (i32.lt_u (local.tee $row (i32.add (local.get $row) (i32.const 1))) (local.get $rows))))
      (br_if $bits (v128.any_true (local.tee $bit (i8x16.shr_u (local.get $bit) (i32.const 1))))))
    (v128.store offset=64 (i32.const 0) (local.get $value))))
