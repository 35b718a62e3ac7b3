;; AES-256-GCM (FIPS 197, NIST SP 800-38D) for a short message of whole blocks: aeadEach.ts calls it. Nothing branches on
;; a key or a message, and no address depends on them: the lookups are permutations of a register (PSHUFB, TBL). Their
;; indices are below 16 or from 128 on, for which the relaxed swizzle gives the same on every processor.
;; `npm run wasm` writes these instructions as bytes to shortGcmBytes.ts.
;;
;; Memory, in bytes:
;;            0  tables        96, of $substituted
;;          128  nonce         12, and 4 zeros
;;          256  round keys   240, of which the key is the first 32
;;          512  tag           16
;;         1024  stream      1024
;;         2048  message     1024, associated data and text
;;         4096  multiples   2048, of H
(module
  (memory (export "memory") 1 1)
  (global $nonce (export "nonceAt") i32 (i32.const 128))
  (global $key (export "keyAt") i32 (i32.const 256))
  (global $tag (export "tagAt") i32 (i32.const 512))
  (global $stream i32 (i32.const 1024))
  (global $message (export "messageAt") i32 (i32.const 2048))
  (global $multiples i32 (i32.const 4096))
  (data (i32.const 0)
    "\00\01\29\28\85\84\ac\ad\8d\8c\a4\a5\08\09\21\20" ;; i and k of the low half of a byte
    "\00\b9\77\ce\b5\0c\c2\7b\c1\78\b6\0f\74\cd\03\ba" ;; and of its high half
    "\80\01\09\0e\0d\0b\07\06\0f\02\0c\05\0a\04\03\08" ;; 1 / x
    "\80\02\01\0f\09\05\0e\0c\0d\04\0b\0a\07\08\06\03" ;; a / x
    "\00\5e\3e\0c\37\5b\32\6c\52\65\69\57\05\09\3b\60" ;; L(u (1 + t / a + t / a^2)), by 1 / u
    "\00\8e\2b\74\35\e4\5f\d1\fa\cf\bb\90\6a\1e\41\a5" ;; L(v t / a^2), by 1 / v
  )

  ;; SubBytes, by inversion in the subfield of 16 elements (Hamburg, CHES 2009), whose basis is the powers of 0xe1.
  ;; A byte is k + i t, for t^2 + a t + a = 0 with a = 0xe1 and t = 0x4b. With j = i + k, its inverse is
  ;; u + t (u / a + (u + v) / a^2), where 1 / u = j + 1 / (1 / i + a / k) and 1 / v = i + 1 / (1 / j + a / k). 1 / 0 is 128,
  ;; for which a lookup gives 0. L is the linear part of the S-box.
  (func $substituted (param $x v128) (result v128)
    (local $i v128) (local $j v128) (local $k v128) (local $aOverK v128) (local $inverses v128)
    (local.set $inverses (v128.load (i32.const 32)))
    (local.set $x
      (v128.xor
        (i8x16.relaxed_swizzle (v128.load (i32.const 0)) (v128.and (local.get $x) (i8x16.splat (i32.const 15))))
        (i8x16.relaxed_swizzle (v128.load (i32.const 16)) (call $highHalves (local.get $x)))))
    (local.set $i (call $highHalves (local.get $x)))
    (local.set $k (v128.and (local.get $x) (i8x16.splat (i32.const 15))))
    (local.set $j (v128.xor (local.get $i) (local.get $k)))
    (local.set $aOverK (i8x16.relaxed_swizzle (v128.load (i32.const 48)) (local.get $k)))
    (v128.xor
      (v128.xor
        (i8x16.relaxed_swizzle (v128.load (i32.const 64))
          (v128.xor (local.get $j)
            (i8x16.relaxed_swizzle (local.get $inverses) (v128.xor (i8x16.relaxed_swizzle (local.get $inverses) (local.get $i)) (local.get $aOverK)))))
        (i8x16.relaxed_swizzle (v128.load (i32.const 80))
          (v128.xor (local.get $i)
            (i8x16.relaxed_swizzle (local.get $inverses) (v128.xor (i8x16.relaxed_swizzle (local.get $inverses) (local.get $j)) (local.get $aOverK))))))
      (i8x16.splat (i32.const 0x63))))

  (func $highHalves (param $x v128) (result v128)
    (v128.and (i16x8.shr_u (local.get $x) (i32.const 4)) (i8x16.splat (i32.const 15))))

  ;; MixColumns: 2 (b0 + b1) + b1 + (b2 + b3) for each byte b0 and those that follow it in its column.
  (func $mixed (param $x v128) (result v128)
    (local $next v128) (local $pairs v128)
    (local.set $next (i8x16.swizzle (local.get $x) (v128.const i8x16 1 2 3 0 5 6 7 4 9 10 11 8 13 14 15 12)))
    (local.set $pairs (v128.xor (local.get $x) (local.get $next)))
    (v128.xor
      (v128.xor
        (i8x16.add (local.get $pairs) (local.get $pairs))
        (v128.and (i8x16.lt_s (local.get $pairs) (v128.const i64x2 0 0)) (i8x16.splat (i32.const 0x1b))))
      (v128.xor (local.get $next) (i8x16.swizzle (local.get $pairs) (v128.const i8x16 2 3 0 1 6 7 4 5 10 11 8 9 14 15 12 13)))))

  ;; KeyExpansion, four words at a time.
  (func $expand (@inlines)
    (local $round i32) (local $at i32) (local $word v128) (local $sums v128)
    (local.set $round (i32.const 2))
    (loop $next
      (local.set $at (i32.add (global.get $key) (i32.shl (local.get $round) (i32.const 4))))
      (local.set $word (call $substituted (v128.load32_splat (i32.sub (local.get $at) (i32.const 4)))))
      (if (i32.eqz (i32.and (local.get $round) (i32.const 1)))
        (then
          (local.set $word
            (v128.xor
              (i8x16.swizzle (local.get $word) (v128.const i8x16 1 2 3 0 1 2 3 0 1 2 3 0 1 2 3 0))
              (i32x4.splat (i32.shl (i32.const 1) (i32.sub (i32.shr_u (local.get $round) (i32.const 1)) (i32.const 1))))))))
      ;; Each word is the sum of those up to its own place, two round keys before.
      (local.set $sums (v128.load (i32.sub (local.get $at) (i32.const 32))))
      (local.set $sums (v128.xor (local.get $sums) (i8x16.swizzle (local.get $sums) (v128.const i8x16 -1 -1 -1 -1 0 1 2 3 4 5 6 7 8 9 10 11))))
      (local.set $sums (v128.xor (local.get $sums) (i8x16.swizzle (local.get $sums) (v128.const i8x16 -1 -1 -1 -1 -1 -1 -1 -1 0 1 2 3 4 5 6 7))))
      (v128.store (local.get $at) (v128.xor (local.get $sums) (local.get $word)))
      (br_if $next (i32.le_u (local.tee $round (i32.add (local.get $round) (i32.const 1))) (i32.const 14)))))

  ;; Encrypts the first bytes of the stream in place, a round of all their blocks at a time.
  (func $encrypt (@inlines) (param $size i32)
    (local $round i32) (local $at i32) (local $x v128)
    (loop $rounds
      (local.set $at (global.get $stream))
      (loop $blocks
        (local.set $x (v128.load (local.get $at)))
        (if (local.get $round)
          (then
            (local.set $x
              (call $substituted (i8x16.swizzle (local.get $x) (v128.const i8x16 0 5 10 15 4 9 14 3 8 13 2 7 12 1 6 11))))
            (if (i32.lt_u (local.get $round) (i32.const 14)) (then (local.set $x (call $mixed (local.get $x)))))))
        (v128.store (local.get $at)
          (v128.xor (local.get $x) (v128.load (i32.add (global.get $key) (i32.shl (local.get $round) (i32.const 4))))))
        (br_if $blocks (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.add (global.get $stream) (local.get $size)))))
      (br_if $rounds (i32.le_u (local.tee $round (i32.add (local.get $round) (i32.const 1))) (i32.const 14)))))

  ;; The first bytes of the stream become the nonce with the counters 0, 1, and so on.
  (func $count (param $size i32)
    (local $at i32)
    (loop $next
      (v128.store (i32.add (global.get $stream) (local.get $at))
        (i8x16.replace_lane 15 (v128.load (global.get $nonce)) (i32.shr_u (local.get $at) (i32.const 4))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $size)))))

  ;; A block as two integers, its first half in lane 0, and back.
  (func $turned (param $block v128) (result v128)
    (i8x16.swizzle (local.get $block) (v128.const i8x16 7 6 5 4 3 2 1 0 15 14 13 12 11 10 9 8)))

  ;; V_0 to V_127 of section 6.3, for the first block of the stream, which is H.
  (func $tabulate
    (local $at i32) (local $first i64) (local $second i64) (local $reduction i64)
    (local.set $first (i64x2.extract_lane 0 (call $turned (v128.load (global.get $stream)))))
    (local.set $second (i64x2.extract_lane 1 (call $turned (v128.load (global.get $stream)))))
    (loop $next
      (i64.store (i32.add (global.get $multiples) (local.get $at)) (local.get $first))
      (i64.store offset=8 (i32.add (global.get $multiples) (local.get $at)) (local.get $second))
      (local.set $reduction (i64.and (i64.shr_s (i64.shl (local.get $second) (i64.const 63)) (i64.const 63)) (i64.const 0xe100000000000000)))
      (local.set $second (i64.or (i64.shr_u (local.get $second) (i64.const 1)) (i64.shl (local.get $first) (i64.const 63))))
      (local.set $first (i64.xor (i64.shr_u (local.get $first) (i64.const 1)) (local.get $reduction)))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 2048)))))

  ;; tag = (tag + block) H. Each bit of the sum becomes a mask.
  (func $absorb (param $block v128)
    (local $byte i32) (local $at i32) (local $bits v128) (local $product v128)
    (v128.store (global.get $tag) (v128.xor (v128.load (global.get $tag)) (local.get $block)))
    (loop $bytes
      (local.set $bits (v128.load8_splat (i32.add (global.get $tag) (local.get $byte))))
      (local.set $at (i32.add (global.get $multiples) (i32.shl (local.get $byte) (i32.const 7))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=0 (local.get $at)) (i8x16.lt_s (local.get $bits) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=16 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=32 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=48 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=64 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=80 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=96 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (local.set $product (v128.xor (local.get $product) (v128.and (v128.load offset=112 (local.get $at)) (i8x16.lt_s (local.tee $bits (i8x16.add (local.get $bits) (local.get $bits))) (v128.const i64x2 0 0)))))
      (br_if $bytes (i32.lt_u (local.tee $byte (i32.add (local.get $byte) (i32.const 1))) (i32.const 16))))
    (v128.store (global.get $tag) (call $turned (local.get $product))))

  ;; Encrypts the message's text in place, or decrypts it, and leaves the tag of the ciphertext (section 7.1).
  ;; @param data bytes of associated data, and of text: whole blocks, at least one
  (func (export "gcm") (param $data i32) (param $text i32) (param $seals i32)
    (local $at i32) (local $place i32) (local $before v128) (local $after v128)
    (call $expand)
    ;; H, what masks the tag, and the text's stream
    (call $count (i32.add (local.get $text) (i32.const 32)))
    (v128.store (global.get $stream) (v128.const i64x2 0 0))
    (call $encrypt (i32.add (local.get $text) (i32.const 32)))
    (call $tabulate)
    (v128.store (global.get $tag) (v128.const i64x2 0 0))
    (loop $next
      (call $absorb (v128.load (i32.add (global.get $message) (local.get $at))))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $data))))
    (local.set $at (i32.const 0))
    (loop $next
      (local.set $place (i32.add (i32.add (global.get $message) (local.get $data)) (local.get $at)))
      (local.set $before (v128.load (local.get $place)))
      (local.set $after (v128.xor (local.get $before) (v128.load offset=32 (i32.add (global.get $stream) (local.get $at)))))
      (v128.store (local.get $place) (local.get $after))
      (call $absorb (select (local.get $after) (local.get $before) (local.get $seals)))
      (br_if $next (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $text))))
    (call $absorb
      (call $turned
        (i64x2.shl
          (i64x2.replace_lane 1 (i64x2.splat (i64.extend_i32_u (local.get $data))) (i64.extend_i32_u (local.get $text)))
          (i32.const 3))))
    (v128.store (global.get $tag) (v128.xor (v128.load (global.get $tag)) (v128.load offset=16 (global.get $stream)))))

  ;; Overwrites all but the tables.
  (func (export "wipe")
    (memory.fill (i32.const 128) (i32.const 0) (i32.const 6016))))
