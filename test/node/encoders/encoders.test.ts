import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { filesInFolder, makeEncoder } from "#node/encoders/adding.ts";
import { embedAll } from "#node/encoders/encoder.ts";
import { hashedWords } from "#node/encoders/hashedWords.ts";
import { listEncoders, readEncoder, storeEncoder } from "#node/encoders/installed.ts";
import { windowsOf } from "#node/encoders/textEncoder.ts";
import {
	addTiny,
	COLORS,
	IMAGE_MODEL,
	plainPng,
	rounded,
	TEXT_MODEL,
	type TinyModel,
} from "./tinyEncoders.ts";

let folder: string;
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-encoders-"));
});
afterEach(() => rm(folder, { recursive: true }));

const embedded = async (entry: object, contents: readonly (string | Buffer)[]) =>
	embedAll(
		folder,
		{ name: "cell", ...entry } as never,
		contents.map((content) => Buffer.from(content)),
	);

describe("hashed words", () => {
	it("are those of predict.py", () => {
		expect([...hashedWords("Pain, PAIN and ﬁèvre: 38.5° 胸痛 बुखार", 16)]).toEqual([
			0, 0, 0, 2, 0, 0, -1, 1, -1, -1, 0, 0, 0, 0, 0, 0,
		]);
	});

	it.each([
		["Thai", "ผู้ป่วย", "เจ็บหน้าอก", "สบายดี"],
		["Lao", "ຄົນເຈັບ", "ເຈັບໜ້າເອິກ", "ສະບາຍດີ"],
		["Khmer", "អ្នកជំងឺ", "ឈឺទ្រូង", "សុខសប្បាយ"],
		["Burmese", "လူနာ", "ရင်ဘတ်အောင့်", "နေကောင်း"],
	])("find a word within a phrase of %s, but not in version 1", async (_, patient, pain, well) => {
		const likeness = async (version?: 2) => {
			const texts = [pain, patient + pain, patient + well];
			const [word, ...phrases] = await embedded({ kind: "text", width: 4096, version }, texts);
			return phrases.map((phrase) => phrase.reduce((sum, value, i) => sum + value * word![i]!, 0) > 0.6);
		};
		expect([await likeness(2), await likeness()]).toEqual([
			[true, false],
			[false, false],
		]);
	});

	it("are the same in both versions for other scripts", () => {
		const text = "Pain and ﬁèvre: 38.5° 胸痛 बुखार 통증";
		expect(hashedWords(text, 512, 2)).toEqual(hashedWords(text, 512, 1));
	});

	it("never have a norm above 1, and are zeros without a word", async () => {
		const texts = await fc.sample(fc.lorem({ maxCount: 40 }), { numRuns: 200, seed: 1 });
		const [none, ...others] = await embedded({ kind: "text", width: 512 }, ["?!", ...texts]);
		expect(Math.hypot(...none!)).toBe(0);
		const norms = others.map((embedding) => Math.hypot(...embedding));
		expect(Math.max(...norms)).toBeLessThanOrEqual(1);
		expect(Math.max(...norms)).toBeGreaterThan(0.999999);
	});
});

describe("a text encoder", () => {
	it("averages over all of a text, however long", async () => {
		const entry = await addTiny(folder, TEXT_MODEL);
		const embeddings = await embedded(entry, ["Pain", `${"pain ".repeat(30)}${"calm ".repeat(40)}`]);
		expect(embeddings.map(rounded)).toEqual([
			[0, 1, 0],
			[0, 0.6, 0.8],
		]);
	});

	it("starts a second window only past the edge of the first", async () => {
		const { files } = await readEncoder(folder, (await addTiny(folder, TEXT_MODEL)).encoder);
		const windowsIn = windowsOf(files, 8);
		expect(windowsIn("a a a a a pain")).toEqual([[1, 3, 3, 3, 3, 3, 4, 2]]);
		expect(windowsIn("a a a a a pain calm")).toEqual([
			[1, 3, 3, 3, 2],
			[1, 3, 3, 4, 5, 2],
		]);
	});
});

it("an image encoder standardizes the channels, and pools a map", async () => {
	const entry = await addTiny(folder, IMAGE_MODEL);
	expect(entry).toMatchObject({ kind: "image", width: 3, pixels: 8 });
	const [red] = await embedded(entry, [plainPng(COLORS.red)]);
	expect(rounded(red!)).toEqual([0.5774, -0.5774, -0.5774]);
});

describe("the pinned hash", () => {
	const hashOf = async (model: TinyModel) => (await addTiny(folder, model)).encoder.sha256;
	const edited = (model: TinyModel, file: string, from: string, to: string) => ({
		...model,
		[file]: Buffer.from(model[file]!.toString("latin1").replace(from, to), "latin1"),
	});

	it("changes with the weights, the tokenizer and the preprocessing", async () => {
		const models = [
			TEXT_MODEL,
			edited(TEXT_MODEL, "onnx/model.onnx", "\0\0\x80\x3f", "\0\0\x80\x3e"),
			edited(TEXT_MODEL, "tokenizer.json", "calm", "rest"),
			edited(TEXT_MODEL, "tokenizer_config.json", "8", "9"),
			IMAGE_MODEL,
			edited(IMAGE_MODEL, "preprocessor_config.json", "0.5", "0.4"),
		];
		for (const model of [...models, TEXT_MODEL]) await hashOf(model);
		expect(await listEncoders(folder)).toHaveLength(models.length);
	});

	it("survives a copy to another node", async () => {
		const sha256 = await hashOf(TEXT_MODEL);
		const { recipe, files } = await makeEncoder("copy", filesInFolder(join(folder, sha256)));
		expect(await storeEncoder(join(folder, "other"), "copy", recipe, files)).toMatchObject({ sha256 });
	});

	it("of an image encoder in version 1 is still found after the same model is added", async () => {
		const { recipe, files } = await makeEncoder("tiny", async (path) => IMAGE_MODEL[path]);
		const earlier = await storeEncoder(join(folder, "other"), "tiny", { ...recipe, version: 1 }, files);
		await addTiny(folder, IMAGE_MODEL);
		expect(await readEncoder(folder, earlier)).toEqual(await readEncoder(join(folder, "other"), earlier));
	});

	it("refuses a changed file, a missing encoder and another width", async () => {
		const entry = await addTiny(folder, TEXT_MODEL);
		const other = { ...entry, encoder: { name: "tiny/text", sha256: "0".repeat(64) } };
		await expect(embedded(other, [])).rejects.toMatchObject({ code: "encoder.not_found" });
		await expect(embedded({ ...entry, width: 4 }, [])).rejects.toMatchObject({ code: "encoder.mismatch" });
		await appendFile(join(folder, entry.encoder.sha256, "tokenizer.json"), " ");
		await expect(embedded(entry, [])).rejects.toMatchObject({ code: "encoder.damaged" });
	});
});

it.each([
	[{}, "neither tokenizer.json"],
	[{ "tokenizer.json": TEXT_MODEL["tokenizer.json"]! }, "optimum-cli export onnx"],
	[{ ...TEXT_MODEL, "onnx/model.onnx": Buffer.from("not a graph") }, "cannot serve as an encoder"],
])("refuses a model that is no encoder (%#)", async (model, message) => {
	await expect(addTiny(folder, model)).rejects.toMatchObject({
		code: "encoder.unusable",
		message: expect.stringContaining(message),
	});
});
