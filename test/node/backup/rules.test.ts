import { globSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import {
	DATA_FILES,
	defineRecordKind,
	type RecordKind,
	ruleOfRecordKind,
	subkindOf,
} from "#node/api/restoreRules.ts";
import { applyRules } from "#node/backup/rules.ts";
import { COLLECTIONS, defineCollection } from "#node/store/collection.ts";
import { openStore } from "#node/store/index.ts";

const sources = globSync("node/**/*.ts", { cwd: join(import.meta.dirname, "../../..") }).map((path) => ({
	path,
	code: readFileSync(join(import.meta.dirname, "../../..", path), "utf8").replace(/\/\*\*.*?\*\//gs, ""),
}));

describe("a restore", () => {
	it.each([
		["defineCollection", (name: string) => COLLECTIONS.has(name)],
		["defineRecordKind", (name: string) => ruleOfRecordKind(name) !== undefined],
		["defineDataFile", (name: string) => DATA_FILES.has(name)],
	])("has loaded every %s of the node, and each name has one", (define, isKnown) => {
		const calls = new RegExp(`(?<!function )${define}(?:<.*>)?\\(\\s*"?([^",]*)`, "g");
		const names = sources.flatMap(({ code }) => [...code.matchAll(calls)].map(([, name]) => name!));

		expect(
			names.filter((name) => !isKnown(name)),
			"import their modules in node/backup/rules.ts",
		).toEqual([]);
		expect(names).toEqual([...new Set(names)]);
	});

	it("follows each rule, and names what it does not know", async () => {
		const location = { directory: await mkdtemp(join(tmpdir(), "althing-rules-")), key: new Uint8Array(32) };
		onTestFinished(() => rm(location.directory, { recursive: true }));
		const grant = z.object({ isActive: z.boolean() });
		const lost = { subject: "Lost", advice: "Add them again." };
		const ended = { subject: "Ended", advice: "Grant them again.", keepAs: () => ({ isActive: false }) };
		const unused = { subject: "Unused", advice: "Nothing was stored." };
		const kept = defineCollection("kept", grant, "keep");
		const collections = [
			kept,
			defineCollection("discarded", grant, "discard"),
			defineCollection("lost", grant, lost),
			defineCollection("ended", grant, ended),
			{ ...kept, name: "from-the-future" },
		];
		defineCollection("unused", grant, unused);
		const before = await openStore(location);
		for (const collection of collections) await before.collection(collection).put("a", { isActive: true });
		for (const kind of [defineRecordKind("history", "keep"), defineRecordKind("vote", "discard"), "novel"])
			await before.journal.append(subkindOf(kind as RecordKind, "job"), new Uint8Array(1));
		await before.close();

		const losses = await applyRules(location);

		const after = await openStore(location);
		onTestFinished(() => after.close());
		const values = await Promise.all(collections.map((collection) => after.collection(collection).list()));
		expect(values).toEqual([[{ isActive: true }], [], [], [{ isActive: false }], []]);
		const kinds = (await Array.fromAsync(after.journal.replay())).map(({ kind }) => kind);
		expect(kinds.filter((kind) => kind.endsWith("/job"))).toEqual(["history/job"]);
		expect(losses).toEqual(expect.arrayContaining([lost, ended]));
		expect(losses).not.toContain(unused);
		expect(losses.at(-1)?.advice).toContain("does not know from-the-future, novel,");
	});
});
