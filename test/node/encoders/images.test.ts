import { mkdtemp, rm, symlink, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import * as fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";
import { encodeSquare, readHeader } from "#node/encoders/formats/png.ts";
import { IMAGE_FAULTS, MAX_IMAGE_MIB } from "#node/encoders/imageFaults.ts";
import { decodeImage, readImage, shrinkImage } from "#node/encoders/images.ts";
import { bytesOf, deepPng, IMAGES, PIXELS } from "./fixtures.ts";
import { writeFiles } from "./tinyEncoders.ts";

const fileOf = (name: string) => bytesOf(IMAGES.read[name]!.file);
const faultOf = (attempt: Promise<unknown>) =>
	attempt.then(
		() => "none",
		({ fault }) => fault,
	);
const faultIn = (file: Buffer) => faultOf(decodeImage(file, PIXELS));

it.each(Object.entries(IMAGES.read))(
	"decodes as the exported script does: %s",
	async (_, { file, square, earlier = square }) => {
		expect([...(await decodeImage(bytesOf(file), PIXELS))]).toEqual([...bytesOf(square)]);
		expect([...(await decodeImage(bytesOf(file), PIXELS, 1))]).toEqual([...bytesOf(earlier)]);
	},
);

it.each([
	[
		[100, 1100, 2100, 4100],
		[0, 64, 128, 255],
		[0, 4, 8, 16],
	],
	[
		[0, 1, 254, 255],
		[0, 1, 254, 255],
		[0, 0, 0, 0],
	],
	[
		[65_535, 65_535, 65_535, 65_535],
		[255, 255, 255, 255],
		[255, 255, 255, 255],
	],
])(
	"stretches the 16-bit values %j, of which version 1 keeps the upper byte",
	async (values, stretched, upper) => {
		const file = deepPng(values);
		const graysOf = async (version: 1 | 2) =>
			[...(await decodeImage(file, 2, version))].filter((_, at) => at % 3 === 0);
		expect([await graysOf(2), await graysOf(1)]).toEqual([stretched, upper]);
	},
);

it.each(Object.entries(IMAGES.processed))(
	"resizes to %s pixels as Hugging Face's processor does",
	async (pixels, square) => {
		expect(await decodeImage(fileOf("PNG RGB"), Number(pixels))).toEqual(bytesOf(square));
	},
);

it.each(Object.entries(IMAGES.refused))("refuses %s", async (_, { file, fault }) => {
	expect(await faultIn(bytesOf(file))).toBe(fault);
});

it("shrinks an image without changing what the encoder sees", async () => {
	const file = fileOf("JPEG of orientation 6");
	expect(await decodeImage(await shrinkImage(file, 16, 2), 16)).toEqual(await decodeImage(file, 16));
});

/** Each returns a small file whose header claims this size. */
const CLAIMING = {
	PNG(width: number, height: number, file = fileOf("PNG RGB")) {
		file.writeUInt32BE(width, 16);
		file.writeUInt32BE(height, 20);
		file.writeUInt32BE(crc32(file.subarray(12, 29)), 29);
		return file;
	},
	JPEG(width: number, height: number) {
		const file = fileOf("JPEG gray");
		file.writeUInt32BE(height * 2 ** 16 + width, file.indexOf("ffc0", 0, "hex") + 5);
		return file;
	},
	WebP(width: number, height: number) {
		const file = fileOf("WebP lossy");
		file.writeUInt32LE(height * 2 ** 16 + width, 26);
		return file;
	},
	BMP(width: number, height: number) {
		const file = fileOf("BMP RGB");
		file.writeInt32LE(width, 18);
		file.writeInt32LE(height, 22);
		return file;
	},
	TIFF(width: number, height: number) {
		const file = fileOf("TIFF with white as zero");
		for (const [entry, value] of Object.entries({
			"00010400": width,
			"01010400": height,
			"16010400": height,
		}))
			file.writeUInt32LE(value, file.indexOf(entry, 0, "hex") + 8);
		return file;
	},
};

it.each(Object.entries(CLAIMING))("refuses an oversized %s by its header", async (_, claiming) => {
	expect(await faultIn(claiming(10_000, 10_001))).toBe("oversized");
	expect(await faultIn(claiming(13, 200))).toBe("damaged");
});

it("decodes up to the limits of size", async () => {
	expect(await faultIn(CLAIMING.PNG(10_000, 10_000))).toBe("damaged");
	expect(await faultIn(CLAIMING.PNG(1, 65_535))).toBe("damaged");
	expect(await faultIn(CLAIMING.PNG(1, 65_536))).toBe("oversized");
	expect(await faultIn(CLAIMING.PNG(0, 9))).toBe("damaged");
});

it("inflates no more of a PNG than its header announces", async () => {
	expect(await faultIn(CLAIMING.PNG(13, 8))).toBe("damaged");
	expect(await faultIn(CLAIMING.PNG(2, 2, fileOf("PNG interlaced")))).toBe("damaged");
});

it.each([
	["out of range", "ffffffffffff"],
	["too long", "0000000000000000"],
])("ignores a PNG's transparent color that is %s", async (_, samples) => {
	const file = encodeSquare(Buffer.alloc(12, 255), 2);
	const chunk = Buffer.from(`0000000074524e53${samples}00000000`, "hex");
	chunk.writeUInt32BE(chunk.length - 12);
	chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4);
	const edited = Buffer.concat([file.subarray(0, 33), chunk, file.subarray(33)]);
	expect([...(await readHeader(edited).decode(2)).data]).toEqual(Array(16).fill(255));
});

it("reads a PNG whose text has a wrong checksum", async () => {
	const file = fileOf("PNG RGB");
	const text = Buffer.from("\0\0\0\x03tEXta\0b\0\0\0\0", "latin1");
	const edited = Buffer.concat([file.subarray(0, 33), text, file.subarray(33)]);
	expect(await decodeImage(edited, 16)).toEqual(await decodeImage(file, 16));
});

it.each(["PNG RGB", "JPEG gray", "WebP lossy", "TIFF with white as zero", "BMP RGB"])(
	"refuses a cut %s, while it reads a whole one",
	async (name) => {
		const files = [
			fileOf(name).subarray(0, -20),
			fileOf(name),
			Buffer.concat([fileOf(name), Buffer.alloc(9)]),
		];
		expect(await Promise.all(files.map(faultIn))).toEqual(["damaged", "none", "none"]);
	},
);

it("refuses SVG and an empty file", async () => {
	expect(await faultIn(Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8"/>'))).toBe(
		"format",
	);
	expect(await faultIn(Buffer.alloc(0))).toBe("format");
});

it("answers a corrupt file with a square or a fault, and leaves the process as it was", async () => {
	const names = fc.constantFrom(...Object.keys(IMAGES.read));
	await fc.assert(
		fc.property(names, fc.nat(), fc.nat(255), async (name, place, byte) => {
			const file = fileOf(name);
			file[place % file.length] = byte;
			expect(["none", ...Object.keys(IMAGE_FAULTS)]).toContain(await faultIn(file));
		}),
		{ seed: 1, numRuns: 150 },
	);
	expect(process.exitCode).toBeUndefined();
});

it("reads only files within the folder and the limit", async () => {
	const root = await mkdtemp(join(tmpdir(), "althing-images-"));
	onTestFinished(() => rm(root, { recursive: true }));
	await writeFiles(root, { "secret.png": "", "scans/a/..1.png": "", "scans/large.png": "" });
	await symlink(join(root, "secret.png"), join(root, "scans/link.png"));
	await truncate(join(root, "scans/large.png"), MAX_IMAGE_MIB * 2 ** 20 + 1);

	const expected = {
		"a/..1.png": "none",
		"a\\..1.png": "none",
		"../secret.png": "outside",
		"../nothing.png": "outside",
		[join(root, "secret.png")]: "outside",
		"link.png": "outside",
		"b.png": "absent",
		a: "absent",
		"large.png": "oversized",
	};
	for (const [name, fault] of Object.entries(expected))
		expect(await faultOf(readImage(join(root, "scans"), name)), name).toBe(fault);
});
