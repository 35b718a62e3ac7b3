/** What registration finds in the images and texts themselves. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { embeddedColumns } from "#node/cli/data/encoders.ts";
import { headerSchema } from "#node/data/measuring/headerSchema.ts";
import { accountOf } from "#node/data/registered.ts";
import { makeEncoder } from "#node/encoders/adding.ts";
import { embedAll } from "#node/encoders/encoder.ts";
import { columnWith, storeEncoder } from "#node/encoders/installed.ts";
import { bytesOf, dicomOf, IMAGES } from "../encoders/fixtures.ts";
import { addTiny, IMAGE_MODEL, plainPng, writeFiles } from "../encoders/tinyEncoders.ts";
import { Site } from "./deliveries/site.ts";

describe("registration", { tags: "slow" }, () => {
	const site = new Site();
	const entries = {} as Record<"earlier" | "newest", Awaited<ReturnType<typeof addTiny>>>;
	beforeAll(async () => {
		await site.start();
		const { recipe, files } = await makeEncoder("tiny", async (path) => IMAGE_MODEL[path]);
		const earlier = await storeEncoder(site.path("encoders"), "tiny/image", { ...recipe, version: 1 }, files);
		entries.earlier = columnWith(earlier);
		entries.newest = await addTiny(site.path("encoders"), IMAGE_MODEL);
	});
	afterAll(() => site.end());

	/** Registers a table with these columns. Each cell is a text, or the contents of a file with a name of its own. */
	async function warningsOf(name: string, columns: object, rows: (Buffer | string)[][], more: object = {}) {
		const path = await writeTable(
			name,
			Object.keys({ ...columns, ...("person" in more && { who: 0 }) }),
			rows,
		);
		const description = { name, label: { kind: "none" }, features: { scale: "none", columns }, ...more };
		const added = await site.datasets.add({ name, path, description: description as never, accept: true });
		return (added.warnings ?? []).filter((warning) => /image|DICOM|script/.test(warning));
	}

	async function writeTable(name: string, header: string[], rows: (Buffer | string)[][]): Promise<string> {
		const files: Record<string, Buffer> = {};
		const cellOf = (cell: Buffer | string) => {
			if (typeof cell === "string") return cell;
			const file = `files/${name}${Object.keys(files).length}`;
			files[file] = cell;
			return file;
		};
		const lines = [header, ...rows.map((row) => row.map(cellOf))].map((cells) => `${cells.join()}\n`);
		await writeFiles(site.path(name), files);
		return site.write(`${name}/index.csv`, lines.join(""));
	}

	const shades = (first: number, count: number) =>
		Array.from({ length: count }, (_, i) => plainPng([first + i, 0, 0]));

	it("counts and locates the records whose image repeats, in any column", async () => {
		const [a, b, c, d, e, f] = shades(0, 6) as [Buffer, Buffer, Buffer, Buffer, Buffer, Buffer];
		const columns = { front: entries.newest, side: entries.newest };
		const rows = [
			[a, a],
			[b, c],
			[d, b],
			[e, "NA"],
			[c, d],
			[f, "NA"],
		];
		expect(await warningsOf("copies", columns, rows)).toEqual([
			expect.stringContaining("byte for byte: 2 (lines 4, 6; the first repeats line 3)."),
		]);
	});

	it("stops at a patient with several DICOM files, unless the schema names persons", async () => {
		const rowsFrom = (shade: number) =>
			["ann ", "bob ", "ann "].map((id, i) => [dicomOf(id, shade + i), `${id.trim()}${shade}`]);
		const columns = { scan: entries.newest };
		const scans = rowsFrom(0).map((row) => row.slice(0, 1));
		await expect(warningsOf("rows", columns, scans)).rejects.toMatchObject({
			code: "data.choose_unit",
			message: expect.stringContaining("PatientID of an earlier one: 1 (line 4; the first repeats line 2)."),
		});
		expect(await warningsOf("persons", columns, rowsFrom(100), { person: "who" })).toEqual([]);
	});

	it("recognizes renamed files without an ending, before a schema declares them", async () => {
		const rows = shades(100, 20).map((file, i) => [file, i % 2 ? "yes" : "no"]);
		await warningsOf(
			"known",
			{ scan: entries.newest },
			rows.map((row) => row.slice(0, 1)),
		);
		const path = await writeTable("renamed", ["image", "label"], rows);
		const description = headerSchema("renamed", ["image", "label"], { only: "label" });
		expect(accountOf(await site.datasets.reserve({ name: "renamed", path, description }))).toBe("known");
	});

	it("warns of 16 bits under an encoder of version 1, which keeps its rule", async () => {
		const deep = bytesOf(IMAGES.read["PNG of 12 bits in 16"]!.file);
		const rows = [deep, ...shades(200, 3)].map((file) => [file]);
		expect(await warningsOf("dark", { scan: entries.earlier }, rows)).toEqual([
			expect.stringContaining("16-bit images (count: 1). Its encoder tiny/image is version 1"),
		]);
		expect(await warningsOf("bright", { scan: entries.newest }, rows)).toEqual([]);

		const colored = bytesOf(IMAGES.read["PNG of 12 bits in 16, in color"]!.file);
		const embedded = async (entry: object) =>
			(await embedAll(site.path("encoders"), { name: "scan", ...entry } as never, [colored]))[0];
		expect(await embedded(entries.earlier)).not.toEqual(await embedded(entries.newest));
		await expect(embedded({ ...entries.earlier, version: 2 })).rejects.toThrow(
			"and no version in the schema",
		);
		await expect(embedded({ ...entries.newest, version: undefined })).rejects.toThrow(
			"version: 2` in the schema",
		);
	});

	it("warns of Thai under hashed words of version 1", async () => {
		const rows = [["เจ็บหน้าอก"], ["chest pain"], ["calm"]];
		expect(await warningsOf("phrases", { note: { kind: "text" } }, rows)).toEqual([
			expect.stringContaining("such as Thai (count: 1)."),
		]);
		expect(await warningsOf("words", { note: { kind: "text", version: 2 } }, rows)).toEqual([]);
	});

	it("gets the newest rules from the flags, unless they give an encoder's hash", async () => {
		const session = { isLocal: true, dataDirectory: site.root, out: { note: () => {} } } as never;
		const chosen = (encoder: string[]) => embeddedColumns(session, { text: ["a"], image: ["b"], encoder });
		for (const given of [[], ["tiny/image"]])
			expect(await chosen(given)).toMatchObject([{ version: 2 }, { ...entries.newest, version: 2 }]);
		expect((await chosen([entries.earlier.encoder.sha256]))[1]).toEqual({ name: "b", ...entries.earlier });
	});
});
