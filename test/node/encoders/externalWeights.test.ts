import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import protobuf from "protobufjs/minimal.js";
import { afterEach, beforeEach, expect, it } from "vitest";
import { filesInFolder, makeEncoder } from "#node/encoders/adding.ts";
import { embedAll } from "#node/encoders/encoder.ts";
import { weightFilesOf, withWeightsInside } from "#node/encoders/externalWeights.ts";
import { columnWith, storeEncoder } from "#node/encoders/installed.ts";
import { sha256Hex } from "#node/encoders/recipe.ts";
import { addTiny, IMAGE_MODEL, plainPng, rounded, TEXT_MODEL } from "./tinyEncoders.ts";

let folder: string;
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-weights-"));
});
afterEach(() => rm(folder, { recursive: true }));

const integer = (id: number, value: number) =>
	protobuf.Writer.create()
		.uint32(id << 3)
		.uint32(value)
		.finish();
const field = (id: number, ...parts: (Uint8Array | string)[]) =>
	protobuf.Writer.create()
		.uint32((id << 3) | 2)
		.bytes(Buffer.concat(parts.map((part) => Buffer.from(part))))
		.finish();
const floats = (...values: number[]) => Buffer.from(Float32Array.from(values).buffer);

/** A TensorProto with one weight for each color. */
function external(entries: Record<string, string>): Buffer {
	const pairs = Object.entries(entries).map(([key, value]) => field(13, field(1, key), field(2, value)));
	const shape = [1, 3, 1, 1].map((size) => integer(1, size));
	return Buffer.concat([...shape, integer(2, 1), field(8, "w"), ...pairs, integer(14, 1)]);
}

/** An image encoder that multiplies each color by its weight. */
function modelWith(entries: Record<string, string>): Buffer {
	const port = (id: number, name: string) => field(id, field(1, name), field(2, field(1, integer(1, 1))));
	const product = [field(1, "pixels"), field(1, "w"), field(2, "last_hidden_state"), field(4, "Mul")];
	const graph = [field(1, ...product), field(2, "tiny"), field(5, external(entries))];
	const ports = [port(11, "pixels"), port(12, "last_hidden_state")];
	return Buffer.concat([integer(1, 8), field(7, ...graph, ...ports), field(8, integer(2, 13))]);
}

const add = (entries: Record<string, string>, files: Record<string, Buffer>) =>
	addTiny(folder, { ...IMAGE_MODEL, "onnx/model.onnx": modelWith(entries), ...files });

const embedWhite = async (entry: object) =>
	(await embedAll(folder, { name: "cell", ...entry } as never, [plainPng([255, 255, 255])])).map(rounded);

it("hashes and keeps weights that lie beside the model", async () => {
	const entries = { location: "model.onnx_data", offset: "4", length: "12" };
	const first = await add(entries, { "onnx/model.onnx_data": floats(9, 0, 3, 4, 9) });
	const second = await add(entries, { "onnx/model.onnx_data": floats(9, 4, 3, 0) });

	expect(first.encoder.sha256).not.toBe(second.encoder.sha256);
	expect(await embedWhite(first)).toEqual([[0, 0.6, 0.8]]);
	expect(await embedWhite(second)).toEqual([[0.8, 0.6, 0]]);
});

it("leaves a model in one file as it is", async () => {
	const model = TEXT_MODEL["onnx/model.onnx"] as Buffer;
	expect(await withWeightsInside(model, async () => undefined)).toBe(model);
});

it.each([
	["a constant", [7, 1, 5, 5]],
	["a branch", [7, 1, 5, 6, 5]],
	["a sparse tensor", [7, 15, 1]],
	["a function", [25, 7, 5, 5]],
])("finds the weights of %s", async (_, path) => {
	const model = path.reduceRight((inner, id) => Buffer.from(field(id, inner)), external({ location: "w" }));
	const whole = await withWeightsInside(model, async () => floats(1, 2, 3));

	expect(weightFilesOf(model)).toEqual(["w"]);
	expect(weightFilesOf(whole)).toEqual([]);
	expect(whole.includes(floats(1, 2, 3))).toBe(true);
});

it.each([
	[{ location: "absent" }, "absent, which is missing"],
	[{ location: "w", length: "13" }, "shorter than the model says"],
	[{ location: "w", offset: "13" }, "shorter than the model says"],
	[{ location: "w", offset: "-4" }, "not a valid ONNX file"],
	[{ location: "../w" }, "outside its folder"],
	[{ location: "/w" }, "outside its folder"],
	[{ location: "%2e%2e/w" }, "outside its folder"],
	[{}, "outside its folder"],
])("refuses weights at %j", async (entries, why) => {
	await expect(add(entries, { "onnx/w": floats(1, 2, 3) })).rejects.toThrow(why);
});

it.each([
	["only zeros", () => Buffer.alloc(2 ** 20)],
	["zeros after its last field", () => Buffer.concat([modelWith({ location: "w" }), Buffer.alloc(2 ** 20)])],
	["its second half missing", () => modelWith({ location: "w" }).subarray(0, 60)],
	["a pointer of Git LFS", () => Buffer.from("version https://git-lfs.github.com/spec/v1\nsize 1\n")],
])("refuses a file with %s", (_, fileOf) => {
	expect(() => weightFilesOf(fileOf())).toThrow("not a valid ONNX file");
});

it("refuses a model of 2 GiB before it is put together", async () => {
	const model = Buffer.from(
		field(7, ...Array.from({ length: 2048 }, () => field(5, external({ location: "w" })))),
	);
	await expect(withWeightsInside(model, async () => Buffer.alloc(2 ** 20))).rejects.toThrow("2 GiB");
});

it("neither runs nor copies an encoder that was stored without its weights", async () => {
	const { recipe } = await makeEncoder("tiny", async (path) => IMAGE_MODEL[path]);
	const model = modelWith({ location: "w" });
	const earlier = { ...recipe, files: { "model.onnx": sha256Hex(model) } } as typeof recipe;
	const stored = await storeEncoder(folder, "tiny", earlier, new Map([["model.onnx", model]]));

	await expect(embedWhite(columnWith(stored))).rejects.toThrow("added without its weights");
	await expect(makeEncoder("copy", filesInFolder(join(folder, stored.sha256)))).rejects.toThrow(
		"its hash does not cover",
	);
});
