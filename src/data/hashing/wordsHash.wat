;; SipHash-2-4 (Aumasson and Bernstein 2012) of 32-bit words (wordsHash.ts).
;;
;; `npm run wasm` assembles this file into wordsHashBytes.ts.
;;
;; Memory, in bytes:
;;            0  the words, up to a mebibyte, and room for one more
;;         then  for `hashColumns`: the columns, and the hash of each row
(module
  (memory (export "memory") 33 33)

  ;; The key is four words, the lowest first. Returns the lower 48 bits of the hash.
  (func $hash (export "hash") (param $k0 i32) (param $k1 i32) (param $k2 i32) (param $k3 i32) (param $words i32) (result f64)
    (local $v0 i64) (local $v1 i64) (local $v2 i64) (local $v3 i64) (local $block i64)
    (local $at i32) (local $last i32) (local $rounds i32)
    (local.set $v0 (i64.or (i64.extend_i32_u (local.get $k0)) (i64.shl (i64.extend_i32_u (local.get $k1)) (i64.const 32))))
    (local.set $v1 (i64.or (i64.extend_i32_u (local.get $k2)) (i64.shl (i64.extend_i32_u (local.get $k3)) (i64.const 32))))
    (local.set $v2 (i64.xor (local.get $v0) (i64.const 0x6c7967656e657261)))
    (local.set $v3 (i64.xor (local.get $v1) (i64.const 0x7465646279746573)))
    (local.set $v0 (i64.xor (local.get $v0) (i64.const 0x736f6d6570736575)))
    (local.set $v1 (i64.xor (local.get $v1) (i64.const 0x646f72616e646f6d)))
    ;; The last block has the odd word, if any, and the length in bytes.
    (local.set $last (i32.shl (i32.shr_u (local.get $words) (i32.const 1)) (i32.const 3)))
    (i32.store (i32.shl (local.get $words) (i32.const 2)) (i32.const 0))
    (loop $blocks
      (local.set $rounds (i32.const 2))
      (if (i32.lt_u (local.get $at) (local.get $last))
        (then (local.set $block (i64.load (local.get $at))))
        (else
          (if (i32.eq (local.get $at) (local.get $last))
            (then
              (local.set $block
                (i64.or (i64.load32_u (local.get $at)) (i64.shl (i64.extend_i32_u (local.get $words)) (i64.const 58)))))
            ;; Finalization.
            (else
              (local.set $block (i64.const 0))
              (local.set $v2 (i64.xor (local.get $v2) (i64.const 0xff)))
              (local.set $rounds (i32.const 4))))))
      (local.set $v3 (i64.xor (local.get $v3) (local.get $block)))
      (loop $round
        (local.set $v0 (i64.add (local.get $v0) (local.get $v1)))
        (local.set $v1 (i64.xor (i64.rotl (local.get $v1) (i64.const 13)) (local.get $v0)))
        (local.set $v2 (i64.add (local.get $v2) (local.get $v3)))
        (local.set $v3 (i64.xor (i64.rotl (local.get $v3) (i64.const 16)) (local.get $v2)))
        (local.set $v0 (i64.add (i64.rotl (local.get $v0) (i64.const 32)) (local.get $v3)))
        (local.set $v3 (i64.xor (i64.rotl (local.get $v3) (i64.const 21)) (local.get $v0)))
        (local.set $v2 (i64.add (local.get $v2) (local.get $v1)))
        (local.set $v1 (i64.xor (i64.rotl (local.get $v1) (i64.const 17)) (local.get $v2)))
        (local.set $v2 (i64.rotl (local.get $v2) (i64.const 32)))
        (br_if $round (local.tee $rounds (i32.sub (local.get $rounds) (i32.const 1)))))
      (local.set $v0 (i64.xor (local.get $v0) (local.get $block)))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $blocks (i32.le_u (local.get $at) (i32.add (local.get $last) (i32.const 8)))))
    (f64.convert_i64_s
      (i64.and
        (i64.xor (i64.xor (local.get $v0) (local.get $v1)) (i64.xor (local.get $v2) (local.get $v3)))
        (i64.const 0xffffffffffff))))

  ;; Hashes each row of `width` columns of float64, which follow one another from `columns` on. The hashes follow them.
  (func (export "hashColumns") (param $k0 i32) (param $k1 i32) (param $k2 i32) (param $k3 i32)
    (param $columns i32) (param $width i32) (param $rows i32)
    (local $stride i32) (local $end i32) (local $from i32) (local $to i32) (local $cell f64)
    (local.set $stride (i32.shl (local.get $rows) (i32.const 3)))
    (local.set $end (i32.add (local.get $columns) (local.get $stride)))
    (loop $row
      (local.set $from (local.get $columns))
      (local.set $to (i32.const 0))
      (loop $column
        (local.set $cell (f64.load (local.get $from)))
        ;; As `onePattern`.
        (f64.store (local.get $to)
          (select (f64.add (local.get $cell) (f64.const 0)) (f64.const -inf) (f64.eq (local.get $cell) (local.get $cell))))
        (local.set $from (i32.add (local.get $from) (local.get $stride)))
        (local.set $to (i32.add (local.get $to) (i32.const 8)))
        (br_if $column (i32.lt_u (local.get $to) (i32.shl (local.get $width) (i32.const 3)))))
      (f64.store (local.get $from)
        (call $hash (local.get $k0) (local.get $k1) (local.get $k2) (local.get $k3) (i32.shl (local.get $width) (i32.const 1))))
      (local.set $columns (i32.add (local.get $columns) (i32.const 8)))
      (br_if $row (i32.lt_u (local.get $columns) (local.get $end))))))
