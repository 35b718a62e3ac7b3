;; SipHash-2-4 (Aumasson and Bernstein 2012) of 32-bit words (wordsHash.ts).
;;
;; `npm run wasm` assembles this file into wordsHashBytes.ts.
;;
;; Memory, in bytes:
;;            0  the words, up to a mebibyte, and room for one more
(module
  (memory (export "memory") 17 17)

  ;; The key is four words, the lowest first. Returns the lower 48 bits of the hash.
  (func (export "hash") (param $k0 i32) (param $k1 i32) (param $k2 i32) (param $k3 i32) (param $words i32) (result f64)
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
        (i64.const 0xffffffffffff)))))
