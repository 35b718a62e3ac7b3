import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { type TemporaryFile, withTemporaryFile } from "#node/analysis/uploads/temporaryFile.ts";
import { MAX_UPLOAD_BYTES } from "#node/api/jobs/uploadLimits.ts";
import type { UploadedFile } from "#node/api/jobs/uploads.ts";

describe("an uploaded file", () => {
	let parent: string;
	beforeAll(async () => {
		parent = await mkdtemp(join(tmpdir(), "althing-uploads-"));
	});
	afterEach(async () => expect(await readdir(parent)).toEqual([]));
	afterAll(() => rm(parent, { recursive: true }));

	const withFile = <T>(file: UploadedFile, use: (temporary: TemporaryFile) => Promise<T>) =>
		withTemporaryFile(
			file,
			{ copiesFolder: parent, engineMemoryMiB: 256 },
			new AbortController().signal,
			use,
		);
	const readBack = (bytes: Buffer) =>
		withFile({ name: "a.csv", base64: bytes.toString("base64") }, ({ path }) => readFile(path));

	it("is stored under a path of the node's choosing, which errors do not show", async () => {
		const failed = withFile({ name: "../$&.csv", base64: btoa("a,b") }, async (file) => {
			expect(dirname(dirname(file.path))).toBe(parent);
			expect(await readFile(file.path, "utf8")).toBe("a,b");
			throw new AlthingError("data.empty", `${file.path} is empty.`, {
				path: file.path,
				source: `Data file ${file.path}`,
			});
		});
		await expect(failed).rejects.toMatchObject({
			message: "../$&.csv is empty.",
			facts: { path: "../$&.csv", source: "Data file ../$&.csv" },
		});
	});

	it("may have exactly the limit's size", async () => {
		expect((await readBack(Buffer.alloc(MAX_UPLOAD_BYTES))).length).toBe(MAX_UPLOAD_BYTES);
		await expect(readBack(Buffer.alloc(MAX_UPLOAD_BYTES + 1))).rejects.toMatchObject({
			code: "upload.too_large",
		});
	});

	it("may unpack to exactly 256 MiB", { tags: "slow" }, async () => {
		const members = Array.from<Buffer>({ length: 256 }).fill(gzipSync(Buffer.alloc(2 ** 20)));
		await readBack(Buffer.concat(members));
		await expect(readBack(Buffer.concat([...members, gzipSync("x")]))).rejects.toThrow(
			/once it is decompressed/,
		);
	});

	describe("from SPSS, Stata or SAS", { tags: "slow" }, () => {
		const readFixture = (name: string) =>
			readFile(join(import.meta.dirname, "../data/statistics/fixtures", name));

		it.each(["ward.zsav", "edges/hebrew.dta", "ward.sas7bdat", "ward.xpt"])(
			"is accepted: %s",
			async (name) => {
				const bytes = await readFixture(name);
				expect(await readBack(bytes)).toEqual(bytes);
			},
		);

		it.each(["labels", "texts"])("is refused if its repeated %s exceed the limit", async (name) => {
			const bytes = gunzipSync(await readFixture(`edges/${name}.dta.gz`));
			await expect(readBack(bytes)).rejects.toMatchObject({ code: "upload.too_large" });
		});

		it("is refused under the caller's name if it is damaged", async () => {
			const cut = (await readFixture("ward.sav")).subarray(0, -70);
			await expect(readBack(cut)).rejects.toThrow(/a\.csv \(this SPSS file is damaged/);
		});
	});

	it("is refused unless all of it is Base64", async () => {
		const sent = withFile({ name: "a.csv", base64: "a,b\n1,2\n" }, async () => {});
		await expect(sent).rejects.toMatchObject({ code: "rpc.invalid_params" });
	});
});
