import { mkdtemp, readFile, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { writeImageTable } from "#node/cli/data/imageFolder.ts";
import { rowsOfImages } from "#node/cli/models/imageRows.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { bytesOf, DICOM, dicomOf } from "../../encoders/fixtures.ts";
import { writeFiles } from "../../encoders/tinyEncoders.ts";

let folder: string;
beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-images-"));
});
afterEach(() => rm(folder, { recursive: true }));

const emptyFiles = (names: string[]) => Object.fromEntries(names.map((name) => [name, ""]));

async function written(files: Record<string, Buffer | string>) {
	await writeFiles(folder, files);
	const notes: string[] = [];
	const found = await writeImageTable(folder, { note: (text) => void notes.push(text) });
	return {
		table: found && (await readFile(found.path, "utf8")),
		person: found?.person,
		notices: notes.slice(1),
	};
}
const listed = (...names: string[]) => written(emptyFiles(names));

it("takes a folder named train for a class, beside other classes", async () => {
	expect(await listed("train/1.png", "bus/1.BMP")).toEqual({
		table: 'image,label\n"bus/1.BMP","bus"\n"train/1.png","train"\n',
		notices: [],
	});
});

it("warns of images in deeper subfolders", async () => {
	const { notices } = await listed("site-a/no/1.png", "site-b/1.png");
	expect(notices).toEqual([
		expect.stringContaining("subfolders (1) use the name of the top subfolder as their class."),
	]);
});

it("refuses a class whose folder is a symbolic link, by its name", async () => {
	await writeFiles(folder, { ".store/1.png": "" });
	await symlink(".store", join(folder, "maybe"));
	await expect(listed("no/1.png")).rejects.toThrow("which are not followed: maybe.");
});

describe("the parts of a split", () => {
	it("are joined", async () => {
		expect(await listed("train/no/1.png", "train/no/2.png", "Test/no/1.png", "val/no/1.png")).toEqual({
			table:
				'image,label\n"Test/no/1.png","no"\n"train/no/1.png","no"\n"train/no/2.png","no"\n"val/no/1.png","no"\n',
			notices: [expect.stringContaining("Merged the splits Test (1), train (2), val (1).")],
		});
	});

	it("cause warnings if images have no class, or the classes differ", async () => {
		const { table, notices } = await listed("train/no/1.png", "val/No/1.png", "test/1.png");
		expect(table).not.toContain("test/");
		expect(notices.slice(1)).toEqual([
			expect.stringContaining("not in a class subfolder: 1."),
			expect.stringContaining("only some splits: no, No."),
		]);
	});

	it.each([
		["train/1.png", "val/1.png", "train, val. Give each a subfolder"],
		["train/no/1.png", "extra/1.png", "train. Move the other subfolders"],
	])("are never taken for classes: %s, %s", async (one, other, named) => {
		await expect(listed(one, other)).rejects.toThrow(`instead of classes: ${named}`);
	});
});

describe("other files", () => {
	it("are skipped and counted, although they outnumber the images", async () => {
		const sidecars = ["a/1.json", "b/2.png.json", "a/1.csv", "boxes/2.xml", "a/Thumbs.db", "README"];
		expect(await listed("a/1.png", "b/2.png", ...sidecars)).toEqual({
			table: 'image,label\n"a/1.png","a"\n"b/2.png","b"\n',
			notices: [expect.stringContaining(": 1 other, 1 .csv, 2 .json, 1 .db, 1 .xml.")],
		});
	});

	it.each([
		[["may.csv", "may.png"]],
		[["year=1/may.csv", "year=1/may.png"]],
		[["may.csv", "plots/may.png"]],
		[["part-0", "part-1", "logo.gif"]],
	])("keep a folder one of tables: %j", async (names) => {
		expect((await listed(...names)).table).toBeUndefined();
	});

	it.each([
		["gif", /GIF files: 2\. Convert with ImageMagick: `find .* -iname '\*\.gif' -exec mogrify/],
		["nii.gz", /NIfTI files: 2\. Export the slices/],
	])("are named with a remedy if they are images in .%s", async (ending, message) => {
		await expect(listed(`a/1.${ending}`, "a/1.json", `b/2.${ending}`, "b/2.json")).rejects.toThrow(message);
		const converted = await listed("a/1.png", "b/2.png");
		expect(converted.notices).toEqual([expect.stringMatching(/^Skipped/)]);
	});

	it("cause a warning if a few images are not read, or are there twice", async () => {
		expect((await listed("a/1.png", "a/1.bmp", "b/2.heic")).notices).toEqual([
			expect.stringMatching(/^warning: Some images were skipped.* HEIC files: 1\./),
			expect.stringContaining("in another format: 1."),
		]);
	});
});

describe("DICOM files", () => {
	const report = bytesOf(DICOM.refused["without pixels"]!.file);

	it("name their patients, with or without an ending", async () => {
		const scans = { "a/1.dcm": dicomOf("ann "), "a/1.2.840.7": dicomOf("bob "), "b/IM1": dicomOf("ann ") };
		expect(await written({ ...scans, "a/1.jpg": "", "b/IM2": report, DICOMDIR: report })).toEqual({
			table: 'image,label,PatientID\n"a/1.2.840.7","a","bob"\n"a/1.dcm","a","ann"\n"b/IM1","b","ann"\n',
			person: "PatientID",
			notices: [
				expect.stringContaining(": 2 other, 1 .jpg."),
				expect.stringContaining("each image's patient (2 in total)."),
			],
		});
	});

	it.each([
		["    ", undefined, "No DICOM file has a PatientID"],
		["anon", "PatientID", "count as one person"],
	])("cause a warning if every id is %j", async (id, person, warning) => {
		const found = await written({ "a/1.dcm": dicomOf(id), "b/2.dcm": dicomOf(id) });
		expect(found).toMatchObject({ person, notices: [expect.stringContaining(warning)] });
	});

	it.each([
		["b/2.dcm", dicomOf("    "), "images without (line 3 of althing-images.csv)"],
		["b/2.png", "", "images without (line 3 of althing-images.csv)"],
		["b/2.dcm", dicomOf("bob ").subarray(0, -9), "(line 3 of althing-images.csv). Each is damaged"],
		["b/2.dcm", dicomOf("bob ").subarray(132), "Each lacks the header"],
	])("are refused beside an image of an unknown patient: %s, case %#", async (name, file, message) => {
		await expect(written({ "a/1.dcm": dicomOf("ann "), [name]: file })).rejects.toThrow(message);
	});
});

it("finds the images of a prediction in the same way", async () => {
	const image = { kind: "image", encoder: { name: "tiny", sha256: "0".repeat(64) }, width: 3, pixels: 8 };
	const features = { scale: "none", columns: { image } };
	const schema = datasetSchemaShape.parse({ name: "scans", label: { kind: "none" }, features });
	await writeFiles(folder, { "1.bmp": "", "1.json": "", IM2: dicomOf("    "), "3.gif": "" });
	const notes: string[] = [];
	const filesAt = async (name: string) =>
		(await rowsOfImages(join(folder, name), schema, { note: (text) => void notes.push(text) }))?.files;

	expect([await filesAt("."), await filesAt("IM2")]).toEqual([["1.bmp", "IM2"], ["IM2"]]);
	expect(notes).toEqual([expect.stringContaining("1 .json"), expect.stringContaining("GIF files: 1.")]);
	await expect(filesAt("3.gif")).rejects.toThrow("GIF files: 1. Convert");
});
