import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { applyPatch } from "diff";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { codeFolderText, readCodeFolder } from "#node/cli/jobs/codeFolder.ts";
import {
	bundleOf,
	decodeBundle,
	encodeBundle,
	MAX_BUNDLE_BYTES,
	MAX_BUNDLE_FILES,
} from "#node/trainers/bundle.ts";
import { reviewedFiles } from "#node/trainers/bundleReview.ts";
import { hashCode } from "#node/trainers/codeFolder.ts";

const bundleWith = (files: Record<string, string>) =>
	bundleOf(Object.entries({ "train.py": "", ...files }).map(([path, text]) => ({ path, text })));
const numbered = (count: number, nameOf = (place: number) => `f${place}.py`) =>
	Object.fromEntries(Array.from({ length: count }, (_, place) => [nameOf(place), ""]));

describe("a bundle", () => {
	it("travels at its limits, and is refused past them", () => {
		const files = numbered(MAX_BUNDLE_FILES - 1, (place) => `${place}`.padEnd(200, "x"));
		const largest = bundleWith({ ...files, "train.py": "é".repeat(MAX_BUNDLE_BYTES / 2) });
		expect(decodeBundle(encodeBundle(largest), largest.code)).toEqual(largest);
		expect(() => bundleWith({ "train.py": `${"é".repeat(MAX_BUNDLE_BYTES / 2)}a` })).toThrow(
			"larger than 512 KiB",
		);
		expect(() => bundleWith(numbered(MAX_BUNDLE_FILES))).toThrow("more than 256 files");
	});

	it.each([
		"../a.py",
		"a/../../b.py",
		"/etc/a",
		"a//b",
		"a/",
		"",
		".env",
		"a\\b",
		"C:a",
		"a.",
		"-m",
		"a b",
		"a\n",
		"a\u001b[2J",
		"é.py",
		"\u212a.py",
		"a".repeat(201),
	])("refuses the path %j", (path) => {
		expect(() => bundleWith({ [path]: "" })).toThrow(/^[ -~é\u212a]*is not allowed/);
	});

	it.each([
		[{ "Train.py": "" }, "collide"],
		[{ "A/x.py": "", "a/y.py": "" }, "collide"],
		[{ a: "", "a/y.py": "" }, "collide"],
		[{ "model.pyc": "" }, "compiled"],
		[{ "model.cpython-311-x86_64-linux-gnu.SO": "" }, "compiled"],
		[{ "__pycache__/a.txt": "" }, "compiled"],
		[{ "lib.zip": "" }, "compiled"],
		[{ "a.py": "a\0" }, "not UTF-8"],
		[{ "a.py": "\ud800" }, "not UTF-8"],
		[{ "a.py": "# harmless\rimport os" }, "carriage return"],
		[{ "a.py": "#!/usr/bin/python\n# -*- coding: utf-7 -*-\n#+AAo-import os" }, "encoding"],
		[{ "a.py": "# \u2028 coding=unicode_escape\n" }, "encoding"],
	])("refuses %j", (files, why) => {
		expect(() => bundleWith(files)).toThrow(why);
	});

	it("takes packages, Windows line endings and a declaration of UTF-8", () => {
		const files = { "net/__init__.py": "", "net/a.py": "# -*- coding: utf-8 -*-\r\na = 'é'\r\n" };
		expect(bundleWith(files).files).toHaveLength(3);
	});

	it("refuses a repeated path, and files without a script", () => {
		const script = { path: "train.py", text: "" };
		expect(() => bundleOf([script, script])).toThrow("collide");
		expect(() => bundleOf([{ path: "fit.py", text: "" }])).toThrow("no train.py");
	});

	it("refuses what a member sends under another hash, or in another shape", () => {
		const { code } = bundleWith({});
		expect(() => decodeBundle(encodeBundle(bundleWith({ "a.py": "" })), code)).toThrow(
			"hash does not match the hash in the job",
		);
		expect(() => decodeBundle(encodeCanonical([{ path: "train.py", link: "/" }]), code)).toThrow(
			"not a list of files",
		);
	});
});

describe("a folder of code", () => {
	let folder: string;
	beforeEach(async () => {
		folder = await mkdtemp(join(tmpdir(), "althing-code-"));
		await mkdir(join(folder, "net"));
		await writeFile(join(folder, "train.py"), "\ufeffimport net\r\n");
		await writeFile(join(folder, "net/a.py"), "a = 'é'");
	});
	afterEach(() => rm(folder, { recursive: true }));

	it("has the hash that `trainer add` gives it", async () => {
		expect((await readCodeFolder(folder)).code).toBe(await hashCode(folder));
	});

	it("is listed with what stays behind", async () => {
		await mkdir(join(folder, "net/__pycache__"));
		for (const path of [".env", "job.yaml", "net/__pycache__/a.pyc"])
			await writeFile(join(folder, path), "x");
		expect(codeFolderText(await readCodeFolder(folder))).toMatch(
			/net\/a.py +8\ntrain.py +15\nLeft out: .env, job.yaml, net\/__pycache__$/,
		);
	});

	it("is refused with a link, with bytes that are no text, or if it is missing", async () => {
		await writeFile(join(folder, "weights.bin"), Uint8Array.of(0xff));
		await expect(readCodeFolder(folder)).rejects.toThrow("weights.bin is not UTF-8");
		await symlink("train.py", join(folder, "a.py"));
		await expect(readCodeFolder(folder)).rejects.toThrow("a.py is a link");
		await expect(readCodeFolder(join(folder, "none"))).rejects.toMatchObject({
			code: "usage.unreadable_file",
		});
	});
});

describe("a review", () => {
	it("names each file's change", async () => {
		const before = bundleWith({ "a.py": "a = 1\nb = 2\n", "gone.py": "c\n" });
		const after = bundleWith({ "a.py": "a = 1\nb = 3\n", "new.py": "d\n" });
		const files = await reviewedFiles(after, before);
		expect(files.map(({ path, change, difference }) => [path, change, difference])).toEqual([
			["a.py", "changed", "@@ -1,2 +1,2 @@\n a = 1\n-b = 2\n+b = 3"],
			["gone.py", "removed", "-c"],
			["new.py", "added", "+d"],
			["train.py", "same", ""],
		]);
	});

	it("shows a difference that turns the approved text into the new one", async () => {
		const text = fc.array(fc.constantFrom("a\n", "b\n", "\n", "+c\n", "--- d\n", "e"), { minLength: 1 });
		const property = fc.property(text, text, async (old, next) => {
			const [before, after] = [old.join(""), next.join("")];
			const [file] = await reviewedFiles(
				bundleWith({ "train.py": after }),
				bundleWith({ "train.py": before }),
			);
			expect(applyPatch(before, `${file!.difference}\n`)).toBe(after);
		});
		await fc.assert(property, { seed: 1, numRuns: 50 });
	});

	it("makes escapes, changes of direction and invisible characters visible", async () => {
		const [file] = await reviewedFiles(
			bundleWith({ "train.py": "\ta\u001b[8m\u009b\u202e\u200b\u3164\u2028é\r\n" }),
			undefined,
		);
		const shown = "\ta<U+001B>[8m<U+009B><U+202E><U+200B><U+3164><U+2028>é";
		expect(file).toMatchObject({ text: `${shown}\n`, difference: `+${shown}` });
	});

	it("shows both versions whole if comparing them takes too long", async () => {
		const linesOf = (step: number) =>
			Array.from({ length: 80_000 }, (_, line) => `${(line * step) % 80_021}\n`);
		const [before, after] = [linesOf(1), linesOf(7919)];
		const [file] = await reviewedFiles(
			bundleWith({ "train.py": after.join("") }),
			bundleWith({ "train.py": before.join("") }),
		);
		expect(file!.difference === `-${before.join("-")}+${after.join("+")}`.trimEnd()).toBe(true);
	});
});
