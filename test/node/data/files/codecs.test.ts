/** Parquet that the engine cannot decode is refused by name, and not as damaged. */
import { readFileSync } from "node:fs";
import { cp, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { fileKind } from "#node/data/files/fileKind.ts";
import { Site } from "../deliveries/site.ts";
import { surveyed, unread } from "../reading.ts";
import { NUMBER, schemaOf, scratch } from "./tables.ts";

const { folder, saved } = scratch();
const description = schemaOf({ x: NUMBER }, { ignore: ["y"] });
const fileOf = (name: string) => join(import.meta.dirname, "codecs", `${name}.parquet`);
const site = new Site();

beforeAll(async () => {
	await site.start();
	await site.add("table", { path: fileOf("snappy"), description });
});
afterAll(() => site.end());

it.each(["gzip", "brotli", "lz4", "zstd"])("reads %s", async (name) => {
	expect((await surveyed(unread(fileOf(name)), description)).summary.rows).toBe(3);
});

it.each([
	["lzo", "compressed with LZO"],
	["hadoop", "compressed with Hadoop's LZ4"],
	["encrypted-footer", "with encryption"],
	["encrypted-column", "with encryption"],
])("names %s in a file, a folder and a delivery", async (name, what) => {
	const path = join(folder, name, "b.parquet");
	await mkdir(join(folder, name));
	await cp(fileOf("gzip"), join(folder, name, "a.parquet"));
	await cp(fileOf(name), path);

	const refusal = {
		code: "data.wrong_format",
		message: expect.stringContaining(`${path} is Parquet ${what}`),
	};
	await expect(surveyed(unread(path), description)).rejects.toMatchObject(refusal);
	await expect(surveyed(unread(join(folder, name)), description)).rejects.toMatchObject(refusal);
	await expect(site.extend("table", { path })).rejects.toMatchObject(refusal);
});

it("still calls a file that is cut short damaged", async () => {
	const path = saved(readFileSync(fileOf("lzo")).subarray(0, -20));
	await expect(surveyed(unread(path), description)).rejects.toThrow("damaged");
});

it.each(["PARENT,x", "PARE (mg),x"])("takes the header %s for text", async (header) => {
	expect((await fileKind(saved(`${header}\n1,2\n`))).kind).toBe("text");
});
