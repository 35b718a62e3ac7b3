/** Stores of other versions: brought to the present one, whatever happens on the way, or refused. */
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { defineCollection } from "#node/store/collection.ts";
import { openStore, type Store } from "#node/store/index.ts";
import type { Migration } from "#node/store/migration.ts";

/** Calls to the file system that a process still makes before it dies. */
const life = vi.hoisted(() => ({ calls: Number.POSITIVE_INFINITY }));

vi.mock("node:fs/promises", async (original) => {
	const real = await original<typeof import("node:fs/promises")>();
	const mortal = Object.fromEntries(
		(["mkdir", "open", "readdir", "rename", "rm"] as const).map((name) => [
			name,
			(...args: unknown[]) => {
				life.calls -= 1;
				if (life.calls < 0) throw new Error(`dead before ${name}`);
				return (real[name] as (...args: unknown[]) => unknown)(...args);
			},
		]),
	);
	return { ...real, ...mortal };
});

const key = new Uint8Array(32).fill(3);
const visitSchema = z.strictObject({ ward: z.string() });
const laterVisitSchema = z.strictObject({ ward: z.string(), floor: z.int() });

let home: string;
let directory: string;

beforeEach(async () => {
	home = await mkdtemp(join(tmpdir(), "althing-migration-"));
	directory = join(home, "store");
});
afterEach(async () => {
	life.calls = Number.POSITIVE_INFINITY;
	await rm(home, { recursive: true });
});

/** Wards get their floor, promises another kind and a text of their own, one collection goes. */
const floors: Migration = {
	value: ({ collection, value }) => {
		if (collection === "dropped") return undefined;
		return collection.startsWith("visits") ? { ...(value as object), floor: 2 } : value;
	},
	record: async ({ kind, body }, blobs) => {
		if (kind !== "vote") return { kind, body };
		const text = `${decodeCanonical(body)} on floor 2`;
		return { kind: "ballot", body: encodeCanonical(await blobs.put(new TextEncoder().encode(text))) };
	},
};

/** A store of version 1 with a value in journal and index, one in the index alone, and two promises. */
async function firstVersion(): Promise<void> {
	const store = await openStore({ directory, key, migrations: [] });
	const visits = store.collection(defineCollection("visits", visitSchema, "discard"));
	await visits.put("a", { ward: "old" });
	await store.journal.append("vote" as RecordKind, encodeCanonical("yes"));
	await visits.put("a", { ward: "north" });
	await visits.put("b", { ward: "south" });
	await visits.delete("b");
	await store
		.collection(defineCollection("visits-seen", visitSchema, "discard", "index"))
		.put("s", { ward: "east" });
	await store.collection(defineCollection("dropped", visitSchema, "discard")).put("d", { ward: "west" });
	await store.journal.append("other" as RecordKind, encodeCanonical("kept"));
	await store.close();
}

async function contentOf(store: Store): Promise<object> {
	const promises: string[] = [];
	for await (const { kind, body } of store.journal.replay()) {
		if (kind === "ballot") {
			const text = await store.blobs.get(decodeCanonical(body) as string);
			promises.push(new TextDecoder().decode(text));
		} else if (kind === "other") promises.push(decodeCanonical(body) as string);
	}
	return {
		promises,
		visits: await store.collection(defineCollection("visits", laterVisitSchema, "discard")).list(),
		seen: await store
			.collection(defineCollection("visits-seen", laterVisitSchema, "discard", "index"))
			.list(),
		dropped: await store.collection(defineCollection("dropped", visitSchema, "discard")).list(),
	};
}

const migrated = {
	promises: ["yes on floor 2", "kept"],
	visits: [{ ward: "north", floor: 2 }],
	seen: [{ ward: "east", floor: 2 }],
	dropped: [],
};

describe("a store of an earlier version", () => {
	test("gets its sealed content changed, once", async () => {
		await firstVersion();
		const store = await openStore({ directory, key, migrations: [floors] });
		expect(store.recovery.migratedFrom).toBe(1);
		expect(await contentOf(store)).toEqual(migrated);
		await store.close();
		const again = await openStore({ directory, key, migrations: [floors] });
		expect(again.recovery.migratedFrom).toBeUndefined();
		expect(await contentOf(again)).toEqual(migrated);
		await again.close();
	});

	test("is whole after a crash at any moment of it: as it was, or as it is to be", {
		tags: "slow",
	}, async () => {
		await firstVersion();
		const before = join(home, "before");
		await cp(directory, before, { recursive: true });
		const outcomes = new Set<number | undefined>();
		for (let [calls, survived] = [0, false]; !survived; calls += 1) {
			await rm(directory, { recursive: true });
			await cp(before, directory, { recursive: true });
			life.calls = calls;
			survived = await openStore({ directory, key, migrations: [floors] }).then(
				(store) => store.close().then(() => true),
				() => false,
			);
			life.calls = Number.POSITIVE_INFINITY;
			const store = await openStore({ directory, key, migrations: [floors] });
			expect(await contentOf(store), `dead after ${calls} calls`).toEqual(migrated);
			outcomes.add(store.recovery.migratedFrom);
			await store.close();
		}
		// Some deaths came before the new store was whole, some after.
		expect(outcomes).toEqual(new Set([1, undefined]));
	});

	test("is as it was when a step fails, and this release opens it still", async () => {
		await firstVersion();
		const record = () => {
			throw new Error("unknown vote");
		};
		await expect(openStore({ directory, key, migrations: [{ record }] })).rejects.toThrow("unknown vote");
		const store = await openStore({ directory, key, migrations: [] });
		expect(await store.collection(defineCollection("visits", visitSchema, "discard")).list()).toEqual([
			{ ward: "north" },
		]);
		await store.close();
	});

	test("goes through all steps that it lacks", async () => {
		await firstVersion();
		await (await openStore({ directory, key, migrations: [floors] })).close();
		const upstairs: Migration = {
			value: ({ value }) => ({ ...(value as object), floor: (value as { floor: number }).floor + 1 }),
		};
		const store = await openStore({ directory, key, migrations: [floors, upstairs, upstairs] });
		expect(store.recovery.migratedFrom).toBe(2);
		expect(await contentOf(store)).toMatchObject({ visits: [{ ward: "north", floor: 4 }] });
		await store.close();
	});
});

describe("a store of a later version", () => {
	test("is refused and left alone", async () => {
		await firstVersion();
		await (await openStore({ directory, key, migrations: [floors] })).close();
		const journal = await readFile(join(directory, "journal"));
		const refusal = { code: "store.newer_version", facts: { found: 2, supported: 1 } };
		await expect(openStore({ directory, key, migrations: [] })).rejects.toMatchObject(refusal);
		await rm(join(directory, "version.json"));
		await expect(openStore({ directory, key, migrations: [] })).rejects.toMatchObject(refusal);
		expect(await readFile(join(directory, "journal"))).toEqual(journal);
	});
});

describe("version.json", () => {
	test.each([
		["missing", undefined],
		["empty", ""],
		["of an older copy", '{"format":"althing-store","version":1}\n'],
	])("%s: the journal says what the store is", async (_what, text) => {
		await firstVersion();
		await (await openStore({ directory, key, migrations: [floors] })).close();
		const path = join(directory, "version.json");
		if (text === undefined) await rm(path);
		else await writeFile(path, text);
		const store = await openStore({ directory, key, migrations: [floors] });
		expect(await contentOf(store)).toEqual(migrated);
		await store.close();
		expect(JSON.parse(await readFile(path, "utf8"))).toEqual({ format: "althing-store", version: 2 });
	});

	test("missing from a store of version 1 that has newer releases' steps to go", async () => {
		await firstVersion();
		await rm(join(directory, "version.json"));
		const store = await openStore({ directory, key, migrations: [floors] });
		expect(store.recovery.migratedFrom).toBe(1);
		expect(await contentOf(store)).toEqual(migrated);
		await store.close();
	});
});

test("a new store has the present version from the start", async () => {
	const store = await openStore({ directory, key, migrations: [floors] });
	expect(store.recovery.migratedFrom).toBeUndefined();
	await store.close();
	await expect(openStore({ directory, key, migrations: [] })).rejects.toMatchObject({
		code: "store.newer_version",
	});
});
