import { mkdtemp, rm, symlink, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import sharp from "sharp";
import { expect, it, onTestFinished } from "vitest";
import { decodeImage, MAX_IMAGE_MIB, readImage, shrinkImage } from "../../../node/encoders/images.ts";
import { plain, writeFiles } from "./tinyEncoders.ts";

const faultOf = (attempt: Promise<unknown>) =>
	attempt.then(
		() => "none",
		({ fault }) => fault,
	);

it.each([
	["PNG", () => plain("#336699").png(), [0x33, 0x66, 0x99]],
	["JPEG", () => plain("#808080").jpeg(), [128, 128, 128]],
	["TIFF", () => plain("#336699").tiff({ compression: "lzw" }), [0x33, 0x66, 0x99]],
	["WebP", () => plain("#336699").webp({ lossless: true }), [0x33, 0x66, 0x99]],
	["gray", () => plain("#808080").toColourspace("b-w").png(), [128, 128, 128]],
	["16-bit gray", () => plain("#808080").toColourspace("grey16").png(), [128, 128, 128]],
	["transparency", () => plain("#00000000", 4).png(), [255, 255, 255]],
	["16-bit transparency", () => plain("#00000000", 4).toColourspace("grey16").png(), [255, 255, 255]],
])("decodes %s to a square in RGB", async (_, image, color) => {
	expect([...(await decodeImage(await image().toBuffer(), 8))]).toEqual(new Array(64).fill(color).flat());
});

it("turns an image upright", async () => {
	const leftIsWhite = sharp(Buffer.from(new Array(4).fill([255, 0, 0, 0]).flat()), {
		raw: { width: 4, height: 4, channels: 1 },
	});
	const rgb = await decodeImage(await leftIsWhite.withMetadata({ orientation: 6 }).png().toBuffer(), 4);
	expect([...rgb].filter((_, i) => i % 3 === 0)).toEqual([
		...new Array(4).fill(255),
		...new Array(12).fill(0),
	]);
});

it("shrinks an image without changing what the encoder sees", async () => {
	const pixels = Buffer.from(Array.from({ length: 3 * 40 * 30 }, (_, i) => (i * i) % 251));
	const file = await sharp(pixels, { raw: { width: 40, height: 30, channels: 3 } })
		.jpeg()
		.toBuffer();
	expect(await decodeImage(await shrinkImage(file, 16), 16)).toEqual(await decodeImage(file, 16));
});

it("refuses a decompression bomb by its header", async () => {
	const claiming = async (width: number, height: number) => {
		const file = await plain("red").png().toBuffer();
		file.writeUInt32BE(width, 16);
		file.writeUInt32BE(height, 20);
		file.writeUInt32BE(crc32(file.subarray(12, 29)), 29);
		return faultOf(decodeImage(file, 8));
	};
	expect(await claiming(10_000, 10_001)).toBe("oversized");
	expect(await claiming(10_000, 10_000)).toBe("damaged");
});

it("refuses other formats, cut files and several pages", async () => {
	const [red, blue] = await Promise.all(["red", "blue"].map((color) => plain(color).png().toBuffer()));
	const files = [
		Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8"/>'),
		Buffer.alloc(0),
		red!.subarray(0, 60),
		await sharp([red!, blue!], { join: { animated: true } })
			.tiff()
			.toBuffer(),
	];
	const faults = await Promise.all(files.map((file) => faultOf(decodeImage(file, 8))));
	expect(faults).toEqual(["format", "format", "damaged", "pages"]);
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
