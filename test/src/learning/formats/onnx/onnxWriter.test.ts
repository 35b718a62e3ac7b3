import { expect, it } from "vitest";
import { OnnxWriter } from "#src/learning/formats/onnx/onnxWriter.ts";

it("writes every NaN with the same bits, so that members agree on a file's checksum", () => {
	const floats = new Float32Array(Uint32Array.of(0xffc00000, 0x3f800000).buffer);
	const doubles = new Float64Array(BigUint64Array.of(0xfff8000000000000n).buffer);
	const writer = new OnnxWriter(17);
	writer.constant("named", [2], floats);
	writer.floats([floats[0]!, 1]);
	writer.doubles([1, doubles[0]!]);

	expect(writer.initializers.map(({ rawData }) => Buffer.from(rawData).toString("hex"))).toEqual([
		"0000c07f0000803f",
		"0000c07f0000803f",
		"000000000000f03f000000000000f87f",
	]);
});
