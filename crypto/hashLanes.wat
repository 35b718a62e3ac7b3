;; SHA-256 (FIPS 180-4) of messages of one length, four at a time in the lanes of vectors: hashEach.ts calls it. Nothing
;; branches on a message's bytes, and no address depends on them. `npm run wasm` writes these instructions as bytes to
;; hashLanesBytes.ts.
;;
;; Memory, in bytes:
;;            0  K, the rounds' constants  256
;;          256  the initial hash value     32
;;          512  state                     128, a word of four messages in each vector
;;         1024  W, the schedule          1024, likewise
;;         2048  digests                  2048, of 64 messages
;;         4096  given                   24576, what is spread over the messages
;;        28672  messages                36864
(module
  (memory (export "memory") 1 1)
  (global (export "mostMessages") i32 (i32.const 64))
  (global $digests (export "digestsAt") i32 (i32.const 2048))
  (global $given (export "givenAt") i32 (i32.const 4096))
  (global $messages i32 (i32.const 28672))
  (data (i32.const 0)
    "\98\2f\8a\42\91\44\37\71\cf\fb\c0\b5\a5\db\b5\e9\5b\c2\56\39\f1\11\f1\59\a4\82\3f\92\d5\5e\1c\ab"
    "\98\aa\07\d8\01\5b\83\12\be\85\31\24\c3\7d\0c\55\74\5d\be\72\fe\b1\de\80\a7\06\dc\9b\74\f1\9b\c1"
    "\c1\69\9b\e4\86\47\be\ef\c6\9d\c1\0f\cc\a1\0c\24\6f\2c\e9\2d\aa\84\74\4a\dc\a9\b0\5c\da\88\f9\76"
    "\52\51\3e\98\6d\c6\31\a8\c8\27\03\b0\c7\7f\59\bf\f3\0b\e0\c6\47\91\a7\d5\51\63\ca\06\67\29\29\14"
    "\85\0a\b7\27\38\21\1b\2e\fc\6d\2c\4d\13\0d\38\53\54\73\0a\65\bb\0a\6a\76\2e\c9\c2\81\85\2c\72\92"
    "\a1\e8\bf\a2\4b\66\1a\a8\70\8b\4b\c2\a3\51\6c\c7\19\e8\92\d1\24\06\99\d6\85\35\0e\f4\70\a0\6a\10"
    "\16\c1\a4\19\08\6c\37\1e\4c\77\48\27\b5\bc\b0\34\b3\0c\1c\39\4a\aa\d8\4e\4f\ca\9c\5b\f3\6f\2e\68"
    "\ee\82\8f\74\6f\63\a5\78\14\78\c8\84\08\02\c7\8c\fa\ff\be\90\eb\6c\50\a4\f7\a3\f9\be\f2\78\71\c6"
    "\67\e6\09\6a\85\ae\67\bb\72\f3\6e\3c\3a\f5\4f\a5\7f\52\0e\51\8c\68\05\9b\ab\d9\83\1f\19\cd\e0\5b")

  ;; Copies `size` given bytes, `stride` apart, to one place of each message. Up to 15 bytes behind them are overwritten.
  ;; @param pitch bytes from one message to the next
  (func (export "spread") (param $count i32) (param $pitch i32) (param $place i32) (param $size i32) (param $stride i32)
    (local $from i32) (local $to i32) (local $at i32)
    (local.set $from (global.get $given))
    (local.set $to (i32.add (global.get $messages) (local.get $place)))
    (loop $messages
      (local.set $at (i32.const 0))
      (loop $bytes
        (v128.store (i32.add (local.get $to) (local.get $at)) (v128.load (i32.add (local.get $from) (local.get $at))))
        (br_if $bytes (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $size))))
      (local.set $from (i32.add (local.get $from) (local.get $stride)))
      (local.set $to (i32.add (local.get $to) (local.get $pitch)))
      (br_if $messages (local.tee $count (i32.sub (local.get $count) (i32.const 1))))))

  ;; Four rows of four words become columns, and the bytes of each word change their order.
  (func $transpose (param $to i32) (param $toPitch i32) (param $from i32) (param $fromPitch i32)
    (local $r0 v128) (local $r1 v128) (local $r2 v128) (local $r3 v128) (local $low v128) (local $high v128)
    (local.set $r0 (i8x16.swizzle (v128.load (local.get $from)) (v128.const i8x16 3 2 1 0 7 6 5 4 11 10 9 8 15 14 13 12)))
    (local.set $r1 (i8x16.swizzle (v128.load (local.tee $from (i32.add (local.get $from) (local.get $fromPitch)))) (v128.const i8x16 3 2 1 0 7 6 5 4 11 10 9 8 15 14 13 12)))
    (local.set $r2 (i8x16.swizzle (v128.load (local.tee $from (i32.add (local.get $from) (local.get $fromPitch)))) (v128.const i8x16 3 2 1 0 7 6 5 4 11 10 9 8 15 14 13 12)))
    (local.set $r3 (i8x16.swizzle (v128.load (local.tee $from (i32.add (local.get $from) (local.get $fromPitch)))) (v128.const i8x16 3 2 1 0 7 6 5 4 11 10 9 8 15 14 13 12)))
    (local.set $low (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23 (local.get $r0) (local.get $r1)))
    (local.set $high (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23 (local.get $r2) (local.get $r3)))
    (v128.store (local.get $to) (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $low) (local.get $high)))
    (v128.store (local.tee $to (i32.add (local.get $to) (local.get $toPitch))) (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $low) (local.get $high)))
    (local.set $low (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31 (local.get $r0) (local.get $r1)))
    (local.set $high (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31 (local.get $r2) (local.get $r3)))
    (v128.store (local.tee $to (i32.add (local.get $to) (local.get $toPitch))) (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $low) (local.get $high)))
    (v128.store (local.tee $to (i32.add (local.get $to) (local.get $toPitch))) (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $low) (local.get $high))))

  ;; Section 6.2.2, for the block in the first sixteen words of W. The schedule is sixteen rounds ahead.
  (func $compress
    (local $a v128) (local $b v128) (local $c v128) (local $d v128) (local $e v128) (local $f v128) (local $g v128) (local $h v128)
    (local $early v128) (local $late v128) (local $t1 v128) (local $t2 v128) (local $at i32)
    (local.set $a (v128.load (i32.const 512)))
    (local.set $b (v128.load (i32.const 528)))
    (local.set $c (v128.load (i32.const 544)))
    (local.set $d (v128.load (i32.const 560)))
    (local.set $e (v128.load (i32.const 576)))
    (local.set $f (v128.load (i32.const 592)))
    (local.set $g (v128.load (i32.const 608)))
    (local.set $h (v128.load (i32.const 624)))
    (loop $rounds
      (if (i32.lt_u (local.get $at) (i32.const 768))
        (then
          (local.set $early (v128.load offset=1040 (local.get $at)))
          (local.set $late (v128.load offset=1248 (local.get $at)))
          (v128.store offset=1280 (local.get $at)
            (i32x4.add
              (i32x4.add (v128.load offset=1024 (local.get $at)) (v128.load offset=1168 (local.get $at)))
              (i32x4.add
                (v128.xor
                  (v128.xor
                    (v128.or (i32x4.shr_u (local.get $early) (i32.const 7)) (i32x4.shl (local.get $early) (i32.const 25)))
                    (v128.or (i32x4.shr_u (local.get $early) (i32.const 18)) (i32x4.shl (local.get $early) (i32.const 14))))
                  (i32x4.shr_u (local.get $early) (i32.const 3)))
                (v128.xor
                  (v128.xor
                    (v128.or (i32x4.shr_u (local.get $late) (i32.const 17)) (i32x4.shl (local.get $late) (i32.const 15)))
                    (v128.or (i32x4.shr_u (local.get $late) (i32.const 19)) (i32x4.shl (local.get $late) (i32.const 13))))
                  (i32x4.shr_u (local.get $late) (i32.const 10))))))))
      (local.set $t1
        (i32x4.add
          (i32x4.add
            (i32x4.add
              (i32x4.add (v128.load32_splat (i32.shr_u (local.get $at) (i32.const 2))) (v128.load offset=1024 (local.get $at)))
              (local.get $h))
            (v128.bitselect (local.get $f) (local.get $g) (local.get $e)))
          (v128.xor
            (v128.xor
              (v128.or (i32x4.shr_u (local.get $e) (i32.const 6)) (i32x4.shl (local.get $e) (i32.const 26)))
              (v128.or (i32x4.shr_u (local.get $e) (i32.const 11)) (i32x4.shl (local.get $e) (i32.const 21))))
            (v128.or (i32x4.shr_u (local.get $e) (i32.const 25)) (i32x4.shl (local.get $e) (i32.const 7))))))
      (local.set $t2
        (i32x4.add
          (v128.bitselect (local.get $a) (local.get $b) (v128.xor (local.get $b) (local.get $c)))
          (v128.xor
            (v128.xor
              (v128.or (i32x4.shr_u (local.get $a) (i32.const 2)) (i32x4.shl (local.get $a) (i32.const 30)))
              (v128.or (i32x4.shr_u (local.get $a) (i32.const 13)) (i32x4.shl (local.get $a) (i32.const 19))))
            (v128.or (i32x4.shr_u (local.get $a) (i32.const 22)) (i32x4.shl (local.get $a) (i32.const 10))))))
      (local.set $h (local.get $g))
      (local.set $g (local.get $f))
      (local.set $f (local.get $e))
      (local.set $e (i32x4.add (local.get $d) (local.get $t1)))
      (local.set $d (local.get $c))
      (local.set $c (local.get $b))
      (local.set $b (local.get $a))
      (local.set $a (i32x4.add (local.get $t1) (local.get $t2)))
      (br_if $rounds (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 1024))))
    (v128.store (i32.const 512) (i32x4.add (v128.load (i32.const 512)) (local.get $a)))
    (v128.store (i32.const 528) (i32x4.add (v128.load (i32.const 528)) (local.get $b)))
    (v128.store (i32.const 544) (i32x4.add (v128.load (i32.const 544)) (local.get $c)))
    (v128.store (i32.const 560) (i32x4.add (v128.load (i32.const 560)) (local.get $d)))
    (v128.store (i32.const 576) (i32x4.add (v128.load (i32.const 576)) (local.get $e)))
    (v128.store (i32.const 592) (i32x4.add (v128.load (i32.const 592)) (local.get $f)))
    (v128.store (i32.const 608) (i32x4.add (v128.load (i32.const 608)) (local.get $g)))
    (v128.store (i32.const 624) (i32x4.add (v128.load (i32.const 624)) (local.get $h))))

  ;; Digests of the first messages, which are padded to `size` bytes; of up to three more, which mean nothing.
  (func (export "hash") (param $count i32) (param $pitch i32) (param $size i32)
    (local $first i32) (local $at i32) (local $to i32)
    (loop $fours
      (local.set $at (i32.const 0))
      (loop $words
        (v128.store offset=512 (i32.shl (local.get $at) (i32.const 2)) (v128.load32_splat offset=256 (local.get $at)))
        (br_if $words (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 4))) (i32.const 32))))
      (local.set $at (i32.const 0))
      (loop $quarters
        (call $transpose
          (i32.add (i32.const 1024) (i32.shl (i32.and (local.get $at) (i32.const 63)) (i32.const 2)))
          (i32.const 16)
          (i32.add (i32.add (global.get $messages) (i32.mul (local.get $first) (local.get $pitch))) (local.get $at))
          (local.get $pitch))
        (if (i32.eqz (i32.and (local.tee $at (i32.add (local.get $at) (i32.const 16))) (i32.const 63))) (then (call $compress)))
        (br_if $quarters (i32.lt_u (local.get $at) (local.get $size))))
      (local.set $to (i32.add (global.get $digests) (i32.shl (local.get $first) (i32.const 5))))
      (call $transpose (local.get $to) (i32.const 32) (i32.const 512) (i32.const 16))
      (call $transpose (i32.add (local.get $to) (i32.const 16)) (i32.const 32) (i32.const 576) (i32.const 16))
      (br_if $fours (i32.lt_u (local.tee $first (i32.add (local.get $first) (i32.const 4))) (local.get $count)))))

  ;; Overwrites what is left of messages, which may be secret: so many bytes of them, and of what was given.
  (func (export "wipe") (param $givenBytes i32) (param $messageBytes i32)
    (memory.fill (i32.const 512) (i32.const 0) (i32.add (i32.const 3584) (local.get $givenBytes)))
    (memory.fill (global.get $messages) (i32.const 0) (local.get $messageBytes))))
