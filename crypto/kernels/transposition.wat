;; Transposes 32 bit columns into rows, 128 rows at a time, as one 32 x 32 block per SIMD lane
;; (transposition.ts).
;;
;; `npm run wasm` assembles this file into transpositionBytes.ts.
;;
;; Memory, in bytes:
;;            0  squares  512
;;          512  columns  131072: 256 bytes each
;;       131584  rows     131072
(module
  (memory (export "memory") 5 5)
  (global (export "columnsAt") i32 (i32.const 512))
  (global (export "rowsAt") i32 (i32.const 131584))
  (global (export "columnBytes") i32 (i32.const 256))

  ;; All 2048 rows of `parts` times 32 columns, a row being so many 32-bit words long.
  (func (export "transpose") (param $parts i32)
    (local $part i32) (local $block i32)
    (loop $nextPart
      (local.set $block (i32.const 0))
      (loop $nextBlock
        (call $square
          (i32.add (i32.const 512) (i32.add (i32.shl (local.get $part) (i32.const 13)) (i32.shl (local.get $block) (i32.const 4))))
          (i32.add
            (i32.add (i32.const 131584) (i32.shl (local.get $part) (i32.const 2)))
            (i32.mul (i32.shl (local.get $block) (i32.const 9)) (local.get $parts)))
          (i32.shl (local.get $parts) (i32.const 2)))
        (br_if $nextBlock
          (i32.lt_u (local.tee $block (i32.add (local.get $block) (i32.const 1))) (i32.const 16))))
      (br_if $nextPart
        (i32.lt_u (local.tee $part (i32.add (local.get $part) (i32.const 1))) (local.get $parts)))))

  ;; 128 bits of 32 columns from `from` on, to rows of `rowBytes`.
  (func $square (param $from i32) (param $to i32) (param $rowBytes i32)
    (local $i i32) (local $half i32) (local $far i32) (local $apart i32) (local $mask v128)
    (local $low v128) (local $high v128) (local $moved v128)
    (local.set $i (i32.const 0))
    (loop $load
      (v128.store (local.get $i) (v128.load (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 256)))
      (br_if $load (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 16))) (i32.const 512))))

    ;; Halves of the square change places, then halves of these (Warren, Hacker's Delight, section 7-3).
    (local.set $half (i32.const 16))
    (local.set $mask (v128.const i32x4 0x0000ffff 0x0000ffff 0x0000ffff 0x0000ffff))
    (loop $halve
      (local.set $i (i32.const 0))
      (loop $swap
        (local.set $far (i32.add (local.get $i) (i32.shl (local.get $half) (i32.const 4))))
        (local.set $low (v128.load (local.get $i)))
        (local.set $high (v128.load (local.get $far)))
        (local.set $moved
          (v128.and
            (v128.xor (i32x4.shr_u (local.get $low) (local.get $half)) (local.get $high))
            (local.get $mask)))
        (v128.store (local.get $far) (v128.xor (local.get $high) (local.get $moved)))
        (v128.store (local.get $i) (v128.xor (local.get $low) (i32x4.shl (local.get $moved) (local.get $half))))
        ;; The next word whose partner is `half` words on.
        (local.set $i
          (i32.and
            (i32.add (local.get $far) (i32.const 16))
            (i32.xor (i32.shl (local.get $half) (i32.const 4)) (i32.const -1))))
        (br_if $swap (i32.lt_u (local.get $i) (i32.const 512))))
      (local.set $half (i32.shr_u (local.get $half) (i32.const 1)))
      (local.set $mask (v128.xor (local.get $mask) (i32x4.shl (local.get $mask) (local.get $half))))
      (br_if $halve (local.get $half)))

    ;; A lane's rows are 32 after those of the lane before.
    (local.set $i (i32.const 0))
    (local.set $apart (i32.shl (local.get $rowBytes) (i32.const 5)))
    (loop $store
      (local.set $low (v128.load (local.get $i)))
      (local.set $far (local.get $to))
      (v128.store32_lane 0 (local.get $far) (local.get $low))
      (v128.store32_lane 1 (local.tee $far (i32.add (local.get $far) (local.get $apart))) (local.get $low))
      (v128.store32_lane 2 (local.tee $far (i32.add (local.get $far) (local.get $apart))) (local.get $low))
      (v128.store32_lane 3 (i32.add (local.get $far) (local.get $apart)) (local.get $low))
      (local.set $to (i32.add (local.get $to) (local.get $rowBytes)))
      (br_if $store (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 16))) (i32.const 512))))))
