import { expect, it } from "vitest";
import { decodeImage } from "../../../node/encoders/images.ts";

/** A gray TIFF of one pixel. @param format 1 for unsigned, 2 for signed, 3 for floating point */
function tiff(sample: Int16Array | Uint16Array | Float32Array, format: number): Buffer {
	const bytes = sample.byteLength;
	const tags = {
		256: 1,
		257: 1,
		258: 8 * bytes,
		259: 1,
		262: 1,
		273: 8,
		277: 1,
		278: 1,
		279: bytes,
		339: format,
	};
	const head = Buffer.from("49492a000c00000000000000", "hex");
	head.set(new Uint8Array(sample.buffer), 8);
	const entries = Object.entries(tags).flatMap(([tag, value]) => [Number(tag), 3, 1, 0, value, 0]);
	return Buffer.concat([head, Buffer.from(Uint16Array.of(10, ...entries, 0, 0).buffer)]);
}

it("keeps the upper 8 bits of an unsigned 16-bit sample", async () => {
	expect((await decodeImage(tiff(Uint16Array.of(0x8040), 1), 8))[0]).toBe(0x80);
});

it.each([
	["signed", tiff(Int16Array.of(1000), 2)],
	["floating-point", tiff(Float32Array.of(0.9), 3)],
])("refuses %s samples", async (_, file) => {
	await expect(decodeImage(file, 8)).rejects.toMatchObject({ fault: "depth" });
});
