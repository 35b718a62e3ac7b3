/** Mapped datasets with a real store and a real ledger. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import type { CallContext } from "#node/api/call.ts";
import { backUp } from "#node/backup/backup.ts";
import { restore } from "#node/backup/restore.ts";
import { Budgets } from "#node/budget/budgets.ts";
import { mappingText } from "#node/cli/data/mappingText.ts";
import { Datasets } from "#node/data/datasets.ts";
import { accountOf, type RegisteredDataset, splitIdOf } from "#node/data/registered.ts";
import { nextSplit } from "#node/data/splitChoice.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState, initialState } from "#src/techniques/training/release/globalState.ts";
import { WHO } from "#test/src/techniques/training/federation.ts";
import { refusal, scratch } from "../files/tables.ts";

const { folder, saved } = scratch();
const SCHEMA = {
	name: "doses",
	person: false,
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "none", columns: { dose: { kind: "number", bounds: [1000, 1e7] } } },
};
const RENAMED = { dose: "Dosis", ill: { column: "Befund", values: { 1: "no", 2: "yes" } } };
const MAPPING = { ...RENAMED, dose: { column: "Dosis", factor: 1000 }, ignore: ["PatNr", "FallNr"] };
const SETTINGS = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 };

let store: Store;
let datasets: Datasets;
let reopened: () => Promise<Datasets>;

beforeAll(async () => {
	store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
	const { journal, audit } = store;
	const defaults = { epsilon: 10, delta: 1e-5 };
	const budgets = new Budgets({ journal, audit, condensed: undefined, records: [], defaults });
	reopened = () => Datasets.open(store, budgets.openAccount.bind(budgets), () => [], SETTINGS);
	datasets = await reopened();
});
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
});

/** 200 visits of 100 persons. Both id columns have the same ids, in different rows. */
function visits(first: number): string {
	const line = (i: number) => `${first + (i % 100)},${first + (i >> 1)},${first + i + 0.5},${1 + (i % 2)}`;
	return saved(["PatNr,FallNr,Dosis,Befund", ...Array.from({ length: 200 }, (_, i) => line(i))].join("\n"));
}
const identityOf = (name: string) => [accountOf(datasets.require(name)), splitIdOf(datasets.require(name))];
const as = (role: "admin" | "data_scientist"): CallContext => ({
	caller: { tokenId: "t", tokenName: "t", role },
	signal: new AbortController().signal,
});

it("keeps the budget and every record's side when the mapping changes", {
	tags: ["slow", "core"],
}, async () => {
	const path = visits(1);
	const forgotten = { ...MAPPING, dose: "Dosis" };
	await expect(
		datasets.add({ name: "a", path, description: SCHEMA, mapping: forgotten }),
	).rejects.toMatchObject(refusal("data.unlikely_values", /"dose" are outside/));
	await datasets.add({ name: "a", path, description: SCHEMA, mapping: MAPPING });
	const doubled = { ...MAPPING, dose: { column: "Dosis", factor: 2000 } };
	await datasets.add({ name: "b", path, description: SCHEMA, mapping: doubled });
	const own = {
		name: "own",
		person: false,
		features: { scale: "none", columns: { Dosis: { kind: "number", bounds: [0, 1e4] } } },
		ignore: ["PatNr", "FallNr", "Befund"],
	};
	await datasets.add({ name: "c", path, description: own, stream: true });
	expect([identityOf("b"), identityOf("c")]).toEqual([identityOf("a"), identityOf("a")]);
	const [a, b] = [await datasets.parts("a"), await datasets.parts("b")];
	expect(a.heldOut.rows).toBeGreaterThan(0);
	expect(b.heldOut.features).toEqual(a.heldOut.features.map((dose) => 2 * dose));
});

it("reports another split if the persons come from another column", { tags: "slow" }, async () => {
	const path = visits(5000);
	const identityWith = async (patient: string, other: string, factor: number) => {
		const mapping = { ...RENAMED, dose: { column: "Dosis", factor }, patient, ignore: [other] };
		await datasets.add({ name: "p", path, description: { ...SCHEMA, person: "patient" }, mapping });
		const identity = identityOf("p");
		await datasets.remove({ name: "p" });
		return identity;
	};
	const first = await identityWith("PatNr", "FallNr", 1);
	expect(await identityWith("PatNr", "FallNr", 2)).toEqual(first);
	const [account, split] = await identityWith("FallNr", "PatNr", 1);
	expect(account).toBe(first[0]);
	expect(split).not.toBe(first[1]);
});

it("keeps each person's side in a new extract with a renamed person column", { tags: "slow" }, async () => {
	const description = { ...SCHEMA, person: "patient" };
	const mapping = { ...MAPPING, patient: "PatNr", ignore: ["FallNr"] };
	const path = visits(7000);
	await datasets.add({ name: "may", path, description, mapping });
	const longer = saved(`${await readFile(path, "utf8")}\n7001,1,7999.5,1`);
	await datasets.add({ name: "june", path: longer, description, mapping });
	expect(identityOf("june")).toEqual(identityOf("may"));
});

it("streams converted records to a training round", { tags: "slow" }, async () => {
	const path = visits(8000);
	const converted = Array.from({ length: 200 }, (_, i) => `${(8000.5 + i) * 1000},${i % 2 ? "yes" : "no"}`);
	await datasets.add({ name: "streamed", path, description: SCHEMA, mapping: MAPPING, stream: true });
	const job = {
		name: "doses",
		technique: "federated_learning",
		data: { set: "streamed" },
		model: { kind: "logistic_regression" },
		training: { rounds: 1, expectedBatch: 300 },
		privacy: { mechanism: "distributed_gaussian", samplingRate: 0.2, epsilon: 2, delta: 1e-6 },
	};
	const set = datasets.streamed("streamed")!;
	const spec = resolveSpecification(checkAnyJob(job), set.description) as ResolvedJobSpec;
	const plan = planTraining(spec, WHO);
	const state = encodeGlobalState(initialState(spec, plan, "job", new Uint8Array(32)));
	const { batches } = await datasets.streams.round("job", {
		set,
		spec,
		plan,
		state,
		round: 0,
	});
	const { features, labels } = batches[0]!;
	const drawn = Array.from(features, (dose, row) => `${dose},${labels[row] ? "yes" : "no"}`);
	expect(drawn.length).toBeGreaterThan(0);
	expect(converted).toEqual(expect.arrayContaining(drawn));
});

it("keeps the mapping in a backup", { tags: "slow" }, async () => {
	const [directory, backup, dataDirectory] = [join(folder, "old"), join(folder, "copy"), join(folder, "new")];
	const passphrase = "correct horse";
	const { storeKey: key } = await createKeystore({
		directory,
		passphrase,
		cost: WEAK_PASSPHRASE_COST_FOR_TESTS,
	});
	const inNode = async (node: string, use: (opened: Datasets) => Promise<void>) => {
		const own = await openStore({ directory: join(node, "store"), key });
		const opened = await Datasets.open(
			own,
			async (name) => name,
			() => [],
			SETTINGS,
		);
		await use(opened).finally(() => opened.streams.stop().then(() => own.close()));
	};
	await inNode(directory, async (old) => {
		await old.add({ name: "kept", path: visits(9000), description: SCHEMA, mapping: MAPPING });
		await backUp(directory, backup);
	});
	await restore({ backup, dataDirectory, passphrase });
	await inNode(dataDirectory, async (restored) => {
		expect((await restored.records("kept")).features[0]).toBe(9_000_500);
	});
});

it("stores the mapping, and shows it only to the operator", { tags: "slow" }, async () => {
	const formats = { Dosis: { missingValues: ["-1"] } };
	await datasets.add({ name: "kept", path: visits(9000), description: SCHEMA, mapping: MAPPING, formats });
	const restarted = await reopened();
	try {
		expect((await restarted.records("kept")).features[0]).toBe(9_000_500);
		const { mapping } = await restarted.show({ name: "kept" }, as("admin"));
		expect(mapping).toEqual(MAPPING);
		expect(mappingText(mapping!)).toMatch(/ill +Befund +1 -> no, 2 -> yes/);
		const shown = await restarted.show({ name: "kept" }, as("data_scientist"));
		const entries = await Array.fromAsync(store.audit.entries({ types: ["data.added"] }));
		expect([shown.mapped, entries.at(-1)]).toMatchObject([true, { facts: { mapped: true } }]);
		expect(JSON.stringify([shown, entries.at(-1)])).not.toMatch(/Dosis|Befund|PatNr/);
	} finally {
		await restarted.streams.stop();
	}
});

it("ends the split of release 0.1, which hashes converted values", () => {
	// That release stored no split.
	const earlier = {
		description: datasetSchemaShape.parse({ ...SCHEMA, person: undefined }),
	} as RegisteredDataset;
	expect([false, true].map((isMapped) => nextSplit(earlier, { ...earlier, isMapped }))).toEqual([
		"scaled",
		"occurrences",
	]);
});

it("refuses an invalid mapping, and one for a trainer's records", async () => {
	const add = (path: string, description: Record<string, unknown>) =>
		datasets.add({ name: "bad", path, description, mapping: { dosis: "Dosis" } });
	await expect(add("/absent.csv", SCHEMA)).rejects.toMatchObject(
		refusal("data.bad_mapping", /dosis: is not a column/),
	);
	await expect(add("trainer://t", { ...SCHEMA, features: { heldBy: "trainer" } })).rejects.toMatchObject(
		refusal("data.bad_mapping", /trainer/),
	);
});
