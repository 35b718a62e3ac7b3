;; Passes over regular rows of delimited text, sixteen bytes at a time (regularRows.ts).
;;
;; `npm run wasm` assembles this file into regularRowsBytes.ts.
;;
;; Memory, in bytes:
;;    0  results of `pass`: the number of rows, and the number of those that end in CRLF
;;   16  the text, up to a mebibyte, and room to read past its end
(module
  (memory (export "memory") 17 17)

  ;; Returns the address of the first row from `start` on that is not regular, or does not end before `end`.
  ;; `quote` is a line feed if quotes are ordinary characters.
  (func (export "pass") (param $start i32) (param $end i32) (param $separator i32) (param $quote i32) (param $cells i32) (result i32)
    (local $at i32) (local $text v128) (local $length i32) (local $before i32) (local $marks i32) (local $byte i32)
    (local $found i32) (local $values i32) (local $isQuoted i32) (local $rows i32) (local $pairs i32)
    ;; Every search ends here at the latest.
    (i32.store8 (local.get $end) (i32.const 10))
    (local.set $at (local.get $start))
    (block $irregular
      (loop $search
        ;; Count the separators and look for a value, up to the next quote or line end.
        (local.set $text (v128.load (local.get $at)))
        (local.set $length
          (i32.ctz (i32.or (i32.const 0x10000)
            (i8x16.bitmask
              (v128.or (i8x16.eq (local.get $text) (i8x16.splat (local.get $quote)))
                (v128.or (i8x16.eq (local.get $text) (i8x16.splat (i32.const 10)))
                  (i8x16.eq (local.get $text) (i8x16.splat (i32.const 13)))))))))
        (local.set $before (i32.sub (i32.shl (i32.const 1) (local.get $length)) (i32.const 1)))
        (local.set $marks (i8x16.bitmask (i8x16.eq (local.get $text) (i8x16.splat (local.get $separator)))))
        (local.set $found
          (i32.add (local.get $found)
            (select (i32.const 0) (i32.popcnt (i32.and (local.get $marks) (local.get $before))) (local.get $isQuoted))))
        (local.set $values
          (i32.or (local.get $values)
            (i32.and (i32.and (local.get $before) (i32.xor (local.get $marks) (i32.const -1)))
              (i8x16.bitmask (i8x16.gt_u (local.get $text) (i8x16.splat (i32.const 32)))))))
        (if (i32.eq (local.get $length) (i32.const 16))
          (then
            (local.set $at (i32.add (local.get $at) (i32.const 16)))
            (br $search)))
        (local.set $at (i32.add (local.get $at) (local.get $length)))
        (local.set $byte (i32.load8_u (local.get $at)))

        ;; A quote must open a cell, close it, or be doubled.
        (if (i32.gt_u (local.get $byte) (i32.const 13))
          (then
            (local.set $byte (i32.load8_u (i32.add (local.get $at) (select (i32.const 1) (i32.const -1) (local.get $isQuoted)))))
            (br_if $irregular
              (i32.eqz
                (i32.or
                  (i32.or (i32.eq (local.get $byte) (local.get $separator)) (i32.eq (local.get $byte) (local.get $quote)))
                  (i32.or (i32.eq (local.get $at) (local.get $start))
                    (i32.or (i32.eq (local.get $byte) (i32.const 10)) (i32.eq (local.get $byte) (i32.const 13)))))))
            (local.set $isQuoted (i32.eqz (local.get $isQuoted)))
            (local.set $at (i32.add (local.get $at) (i32.const 1)))
            (br $search)))

        ;; The row ends, in LF or CRLF.
        (local.set $length (i32.eq (local.get $byte) (i32.const 13)))
        (local.set $at (i32.add (local.get $at) (local.get $length)))
        (br_if $irregular (i32.or (local.get $isQuoted) (i32.eqz (local.get $values))))
        (br_if $irregular (i32.ne (i32.add (local.get $found) (i32.const 1)) (local.get $cells)))
        (br_if $irregular (i32.or (i32.ge_u (local.get $at) (local.get $end)) (i32.ne (i32.load8_u (local.get $at)) (i32.const 10))))
        (local.set $rows (i32.add (local.get $rows) (i32.const 1)))
        (local.set $pairs (i32.add (local.get $pairs) (local.get $length)))
        (local.set $start (local.tee $at (i32.add (local.get $at) (i32.const 1))))
        (local.set $found (local.tee $values (i32.const 0)))
        (br $search)))
    (i32.store (i32.const 0) (local.get $rows))
    (i32.store (i32.const 4) (local.get $pairs))
    (local.get $start)))
