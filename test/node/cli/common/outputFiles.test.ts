import { execFileSync, spawnSync } from "node:child_process";
import {
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { writeTogether, writeWhole } from "#node/cli/common/outputFiles.ts";

let folder: string;
const at = (name: string) => join(folder, name);
const contents = () =>
	Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(at(name), "utf8")]));

beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-output-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
});

it("writes a stream with the mode of any new file", async () => {
	async function* pieces() {
		yield* ["one ", Buffer.from("two")];
	}
	writeFileSync(at("plain"), "");
	await writeWhole(at("a"), pieces());
	expect(contents()).toEqual({ a: "one two", plain: "" });
	expect(statSync(at("a")).mode).toBe(statSync(at("plain")).mode);
});

it("replaces a link instead of writing through it", async () => {
	writeFileSync(at("other"), "kept", { mode: 0o644 });
	symlinkSync(at("other"), at("a"));
	await writeWhole(at("a"), "secret", 0o600);
	expect(contents()).toEqual({ a: "secret", other: "kept" });
	expect(statSync(at("a")).mode & 0o777).toBe(0o600);
});

it("touches no file whose name ends in .part", async () => {
	writeFileSync(at("a.part"), "the user's");
	const names = ["a", "b.part", "b"];
	await writeTogether(names.map(at), async (files) => {
		for (const [i, name] of names.entries()) await files[i]?.writeFile(name);
	});
	expect(contents()).toEqual({ a: "a", "a.part": "the user's", b: "b", "b.part": "b.part" });
});

it("lets two runs write the same path", async () => {
	await writeTogether([at("a")], async ([file]) => {
		await writeWhole(at("a"), "second");
		await file?.writeFile("first");
	});
	expect(contents()).toEqual({ a: "first" });
});

it("does not replace a pipe", async () => {
	execFileSync("mkfifo", [at("pipe")]);
	await expect(writeWhole(at("pipe"), "a")).rejects.toMatchObject({ code: "usage.unwritable_file" });
	expect(statSync(at("pipe")).isFIFO()).toBe(true);
});

it("leaves nothing behind after Ctrl-C", () => {
	const module = new URL("../../../../node/cli/common/outputFiles.ts", import.meta.url);
	const script = `
		const { writeTogether } = await import(${JSON.stringify(module)});
		await writeTogether([${JSON.stringify(at("a"))}], async ([file]) => {
			await file.writeFile("secret");
			process.kill(process.pid, "SIGINT");
			await new Promise((resolve) => setTimeout(resolve, 60_000));
		});`;
	expect(spawnSync(process.execPath, ["--input-type=module", "-e", script]).signal).toBe("SIGINT");
	expect(contents()).toEqual({});
});

it("changes nothing if one of the files fails", async () => {
	writeFileSync(at("a"), "old");
	const failing = writeTogether([at("a"), at("b")], async ([first]) => {
		await first?.writeFile("new");
		throw new Error("interrupted");
	});
	await expect(failing).rejects.toThrow("interrupted");
	await expect(writeTogether([at("a"), at("missing/b")], async () => {})).rejects.toMatchObject({
		code: "ENOENT",
	});
	expect(contents()).toEqual({ a: "old" });
});
