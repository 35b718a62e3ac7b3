import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import {
	checkAdvisories,
	detailLines,
	findAdvisory,
	indexLines,
	summaryLines,
} from "#node/cli/operations/advisories.ts";
import { Advisories } from "#node/monitoring/advisories/advisories.ts";
import { applyAdvisory } from "#node/monitoring/advisories/findings.ts";
import { addEntry, emptyHistory } from "#node/monitoring/advisories/history.ts";
import { affectedReleases, type Tag } from "#node/monitoring/advisories/list/advisory.ts";
import { ADVISORIES } from "#node/monitoring/advisories/list/index.ts";
import { RELEASES, releasesFrom, releasesNamed } from "#node/monitoring/advisories/list/releases.ts";
import { describeNode, listResults, type Stored } from "#node/monitoring/advisories/results.ts";
import { type JobProfile, profileJob, tagDataset } from "#node/monitoring/advisories/tags.ts";
import { openStore } from "#node/store/index.ts";
import { VERSION } from "#node/version.ts";
import { shippedJobs } from "#scripts/disclosureTables.ts";

const boot = (version: string) => ({
	type: "node.started",
	facts: { software: `althing ${version}`, peer: "self" },
});
const about = (type: string, facts = {}, job = "a") => ({ type, job, dataset: "visits", facts });
const start = (version?: string, job = "a") =>
	about(
		"job.started",
		{
			participants: [{ peer: "self" }, { peer: "other" }],
			software: version && { other: `althing ${version}` },
		},
		job,
	);
const round = (round: number) => about("release.made", { kind: "round", round, contributed: true });
const [OLD, NEW] = [boot("0.3.0"), boot(VERSION)];
const ADDED = about("data.added");
const USED = about("data.used", { use: "job" });
const ENDED = about("job.ended", { state: "completed" });
const PROFILE: JobProfile = {
	tags: ["job", "federated", "table", "private", "client"],
	readers: RELEASES,
	isJoinable: true,
	selects: false,
};

/** The jobs are a, b and so on, and each has a model whose hash is its name. */
function makeStored(
	entries: readonly object[],
	profiles: readonly (JobProfile | undefined)[] = [PROFILE],
	source: Tag = "text",
): Stored {
	const history = emptyHistory();
	for (const [index, entry] of entries.entries()) addEntry(history, { index, ...entry } as never);
	const jobs = profiles.map((profile, at) => {
		const id = (10 + at).toString(36);
		return { summary: { id, name: id, state: "completed" as const, round: 1 }, profile, modelHash: id };
	});
	return { history, jobs, datasets: new Map([["visits", ["table", source]]]) };
}

function advise(...given: Parameters<typeof makeStored>) {
	const stored = makeStored(...given);
	const results = listResults(stored);
	return ADVISORIES.map((advisory) => applyAdvisory(advisory, results, describeNode(stored)));
}

function causes(id: string, ...given: Parameters<typeof advise>): string {
	const { results } = advise(...given).find((advisory) => advisory.id === id)!;
	return results.flatMap(({ kind, verdict, cause }) => (kind === "job" ? `${verdict} ${cause}` : [])).join();
}

describe("the list", () => {
	it("numbers advisories without a gap or a repeat", () => {
		expect(ADVISORIES.map(({ id }) => id).sort()).toEqual(
			ADVISORIES.map((_, at) => `ALT-${`${at + 1}`.padStart(3, "0")}`),
		);
	});

	it("knows this version", () => {
		expect(releasesNamed(`althing ${VERSION}`)).toEqual([VERSION.replace(/-dev\.\d+$/, "")]);
		expect(releasesNamed(`althing ${VERSION}`)).toEqual(RELEASES.slice(-1));
	});

	it("checks each fault of a release, or says why it cannot", () => {
		for (const advisory of ADVISORIES.filter(({ since }) => since)) {
			expect(affectedReleases(advisory)[0], advisory.id).toBe(advisory.since);
			expect(advisory.concerns ?? advisory.suspects ?? advisory.unchecked, advisory.id).toBeDefined();
		}
	});
});

describe("a job", () => {
	it("is not listed if fixed code made all of it", () => {
		const found = advise([OLD, NEW, ADDED, start(VERSION), USED, round(0), ENDED]);
		expect(found.flatMap(({ results }) => results)).toEqual([]);
	});

	it.each([
		["ended before the upgrade", [OLD, start(), ENDED, NEW, round(1)], "may version"],
		["spanned the upgrade", [OLD, start(), NEW, round(1), ENDED], "may mixed"],
		["had an older peer", [NEW, start("0.3.0")], "may peer"],
		["had an unknown peer", [NEW, start()], "may peer"],
		["had a newer peer", [NEW, start("0.10.0")], ""],
		["had a peer that upgraded earlier", [NEW, start(VERSION, "z"), start()], ""],
		["ran before this node joined it", [NEW, start(VERSION), round(5)], "may peer"],
		["was missed in a restore", [NEW, about("backup.job_missed")], "may mixed"],
	])("that %s", (_, entries, expected) => expect(causes("ALT-001", entries)).toBe(expected));

	it("had no older peer if older releases refuse it", () => {
		expect(causes("ALT-001", [NEW, start()], [{ ...PROFILE, readers: ["0.4.0"] }])).toBe("");
	});

	it("is affected only if its version and settings prove it", () => {
		expect(causes("ALT-074", [boot("0.2.0"), start()])).toBe("affected version");
		expect(causes("ALT-074", [boot("0.2.0"), start()], [undefined])).toBe("may unreadable");
		expect(causes("ALT-074", [OLD, start()])).toBe("may mixed");
		expect(causes("ALT-074", [NEW, start("0.3.0")])).toBe("");
	});

	it("keeps the faults of the registration that it read", () => {
		expect(causes("ALT-010", [OLD, ADDED, NEW, start(VERSION), USED, ENDED, ADDED])).toBe("may dataset");
		expect(causes("ALT-010", [OLD, ADDED, NEW, ADDED, start(VERSION), USED])).toBe("");
	});

	it("keeps a fault that its settings ask for", () => {
		expect(causes("ALT-115", [NEW, start(VERSION)], [{ ...PROFILE, tags: ["unfilledTree"] }])).toBe(
			"may settings",
		);
	});

	it.each([
		["0.4.0 made it", [boot("0.4.0"), start(VERSION)], ["job"], "may version"],
		["a peer ran 0.4.0", [NEW, start("0.4.0")], ["job", "federated"], "may peer"],
		["it computes as 0.4.0 did", [NEW, start(VERSION)], ["job", "beforeEdition5"], "may settings"],
		["this build made all of it", [NEW, start(VERSION)], ["job", "federated"], ""],
	] as const)("is checked for a fault of 0.4.0 if %s", (_, entries, tags, expected) => {
		const fault = { since: "0.4.0", fixed: "0.5.0", concerns: [["job"]], keptBy: "beforeEdition5" } as const;
		const stored = makeStored(entries, [{ ...PROFILE, tags }]);
		const { results } = applyAdvisory(
			{ ...ADVISORIES[0]!, ...fault },
			listResults(stored),
			describeNode(stored),
		);
		expect(results.map(({ verdict, cause }) => `${verdict} ${cause}`).join()).toBe(expected);
	});

	it("computes as 0.4.0 did unless it has the new edition", () => {
		const spec = shippedJobs().find(
			(job) => job.technique === "federated_learning" && JSON.stringify(job).includes("softmax_regression"),
		)!;
		const [earlier, stamped] = [undefined, 5].map((edition) => profileJob({ ...spec, edition } as never));

		expect(earlier!.tags).toContain("beforeEdition5");
		expect(earlier!.readers).toContain("0.4.0");
		expect(stamped!.tags).not.toContain("beforeEdition5");
		expect(stamped!.readers).toEqual(releasesFrom("0.5.0"));
	});

	it.each(["ALT-025", "ALT-031", "ALT-099"])("keeps %s from its dataset's old schema or split", (id) => {
		const alone: JobProfile[] = [{ ...PROFILE, tags: ["job", "model", "alone", "private"] }];
		expect(causes(id, [boot("0.2.0"), ADDED, NEW, start(), USED], alone)).toBe("may dataset");
		expect(causes(id, [boot("0.2.0"), NEW, ADDED, start(), USED], alone)).toBe("");
	});

	it.each([
		["ALT-096", { kind: "image", encoder: {} }, "may settings"],
		["ALT-096", { kind: "image", encoder: {}, version: 2 }, ""],
		["ALT-097", { kind: "text" }, "may settings"],
		["ALT-097", { kind: "text", version: 2 }, ""],
		["ALT-097", { kind: "text", encoder: {} }, ""],
	])("is checked for %s on a new dataset with the column %j", (id, column, expected) => {
		const tags = tagDataset({ description: { features: { columns: [column] } } } as never);
		expect(causes(id, [NEW, ADDED, start(VERSION), USED], [{ ...PROFILE, tags }])).toBe(expected);
	});

	it("is tagged by its settings, in every technique", () => {
		const tags = new Set(shippedJobs().flatMap((spec) => profileJob(spec).tags));
		for (const tag of ["network", "trees", "query", "study", "mpc", "homomorphic", "vertical", "psi", "keys"])
			expect(tags).toContain(tag);
		for (const tag of ["tinyNorm", "tinyDelta", "code"]) expect(tags).not.toContain(tag);
	});

	it("keeps the faults of the model that it starts from", () => {
		const entries = [OLD, start(), NEW, start(VERSION, "b")];
		expect(causes("ALT-001", entries, [PROFILE, { ...PROFILE, start: "a" }])).toBe("may version,may model");
		expect(causes("ALT-001", entries, [PROFILE, { ...PROFILE, start: "z" }])).toBe("may version");
	});
});

it("lists no new query because its dataset was replaced", () => {
	const found = advise([NEW, ADDED, about("data.used", { use: "query" }), ADDED], []);
	expect(found.flatMap(({ results }) => results)).toEqual([]);
});

describe("what can apply", () => {
	const FIRST = boot("0.2.0");
	const JOB = [ADDED, start(), USED, ENDED];
	const standing = (id: string, ...given: Parameters<typeof advise>) =>
		/found|undecided|ruled out/.exec(indexLines(advise(...given)).find((line) => line.startsWith(id))!)![0];
	const withTags = (...tags: Tag[]): JobProfile[] => [{ ...PROFILE, tags: ["job", "table", ...tags] }];

	it("is nothing on a new node, whatever it runs", () => {
		const entries = [NEW, about("backup.restored"), ADDED, start(VERSION), USED, round(0), ENDED];
		const advisories = advise(entries, withTags("federated", "private", "trainer", "likeR"), "parquet");
		expect(advisories.filter(({ canApply }) => canApply)).toEqual([]);
		expect(summaryLines(advisories)).toEqual([]);
	});

	it("names neither Parquet nor R for a federation that this node joined with a CSV file", () => {
		const text = summaryLines(advise([FIRST, ...JOB, NEW])).join("\n");
		expect(text).not.toMatch(/Parquet|\bR\b|workbook/);
		expect(text).toMatch(/^ {2}only if a text file .*ALT-009 \[high\], ALT-010 \[high\]/m);
	});

	it.each([
		["ALT-051", "text", "ruled out"],
		["ALT-051", "parquet", "found"],
		["ALT-009", "text", "undecided"],
		["ALT-009", "parquet", "found"],
		["ALT-009", "json", "ruled out"],
		["ALT-010", "parquet", "ruled out"],
	] as const)("decides %s for a dataset of %s", (id, source, expected) =>
		expect(standing(id, [FIRST, ...JOB], withTags("alone"), source)).toBe(expected),
	);

	it.each([
		[undefined, ["text"]],
		[{ kind: "parquet" }, ["parquet"]],
		[{ kind: "csv", format: { sheet: { name: "Visits" } } }, ["text", "workbook"]],
		[{ kind: "csv", format: { sheet: { statistics: "sav" } } }, ["text", "statistics"]],
	])("takes the format of a dataset from its location %j", (inMemory, tags) =>
		expect(tagDataset({ description: { features: { columns: [] } }, inMemory } as never)).toEqual([
			"table",
			...tags,
		]),
	);

	it("does not rule out the formats of other members or of a replaced dataset", () => {
		expect(standing("ALT-035", [OLD, ...JOB], withTags("alone"))).toBe("ruled out");
		expect(standing("ALT-035", [OLD, ...JOB], withTags("federated"))).toBe("undecided");
		expect(standing("ALT-035", [OLD, ...JOB, NEW, ADDED], withTags("alone"))).toBe("undecided");

		const advisory = advise([OLD, ...JOB]).find(({ id }) => id === "ALT-035")!;
		expect(advisory.results).toMatchObject([{ id: "a", verdict: "may", unknown: "source" }]);
		expect(detailLines(advisory).at(-1)).toContain("but only if another member");
	});

	it.each([
		["ALT-049", ["likeR", "trainer"], "found"],
		["ALT-049", ["likePython", "trainer"], "undecided"],
		["ALT-049", [], "ruled out"],
		["ALT-047", ["likeR", "trainer"], "undecided"],
		["ALT-047", ["likePython", "trainer"], "found"],
	] as const)("decides %s for a job that is %j", (id, tags, expected) =>
		expect(standing(id, [FIRST, ...JOB], withTags("private", ...tags))).toBe(expected),
	);

	it("keeps an earlier Python package in view for a trainer that ran after the upgrade", () =>
		expect(standing("ALT-047", [FIRST, NEW, ...JOB], withTags("private", "trainer"))).toBe("undecided"));

	it.each([
		["ALT-130", "backup.restored"],
		["ALT-137", "data.extended"],
	])("needs an affected version and an event for %s, which names no result", (id, event) => {
		expect(standing(id, [boot("0.4.0"), about(event), NEW], [])).toBe("undecided");
		expect(standing(id, [boot("0.4.0"), NEW], [])).toBe("ruled out");
		expect(standing(id, [NEW, about(event)], [])).toBe("ruled out");
	});

	it("prints each advisory that can apply once, and the serious ones first", () => {
		const advisories = advise([FIRST, ...JOB, NEW]);
		const text = summaryLines(advisories).join("\n");
		expect(text.match(/ALT-\d+/g)!.sort()).toEqual(
			advisories.flatMap(({ id, canApply }) => (canApply ? id : [])),
		);
		expect(text.match(/(?<=^ALT-\d+ {2}\[)\w+/gm)!.join(" ")).toMatch(/^(high )+(medium )+(low ?)+$/);
	});
});

describe("doctor", () => {
	const answering = (call: () => Promise<unknown>) => ({ client: async () => ({ call }) as never });

	it("prints as many lines for many jobs as for one", () => {
		const lines = (jobs: number) => summaryLines(advise([OLD], Array(jobs).fill(PROFILE)));
		expect(lines(100)).toHaveLength(lines(1).length);
		expect(lines(100)[1]).toContain("may affect job a, job b, job c and 97 more");
	});

	it.each([
		["results", async () => ({ complete: true, advisories: advise([OLD]) })],
		["an unfinished check", async () => ({ complete: false, advisories: [] })],
		[
			"a daemon without severities",
			async () => ({ complete: true, advisories: [{ id: "ALT-001", results: [] }] }),
		],
		["an older daemon", () => Promise.reject(new AlthingError("rpc.unknown_method", "unknown"))],
	])("only warns of %s", async (_, call) => {
		expect((await checkAdvisories(answering(call))).check.state).toBe("warning");
	});

	it("counts the undecided advisories without a warning", async () => {
		const advisories = advise([boot("0.4.0"), NEW, ADDED], []);
		expect(await checkAdvisories(answering(async () => ({ complete: true, advisories })))).toMatchObject({
			check: {
				state: "ok",
				detail: expect.stringMatching(
					/^\d+ known defects .*; no affected result .*; \d+ cannot be ruled out$/,
				),
			},
			advisories: expect.arrayContaining([expect.objectContaining({ id: "ALT-129" })]),
		});
	});

	it("refuses an unknown ID", async () => {
		const session = answering(async () => ({ complete: true, advisories: advise([OLD]) }));
		expect(await findAdvisory(session, "alt-001")).toHaveProperty("id", "ALT-001");
		await expect(findAdvisory(session, "ALT-000")).rejects.toMatchObject({ code: "usage.invalid" });
	});

	it("continues to read the log where it stopped, after a restart too", async () => {
		const directory = await mkdtemp(join(tmpdir(), "althing-advisories-"));
		const store = await openStore({ directory, key: new Uint8Array(32) });
		onTestFinished(() => store.close().then(() => rm(directory, { recursive: true })));
		await store.audit.append({ type: "key.changed", facts: { change: "made" } });
		const none = { list: async () => [] } as never;
		const parts = { store, jobs: none, datasets: none };

		expect(await new Advisories(parts).listUntil(AbortSignal.abort())).toEqual({
			complete: false,
			advisories: [],
		});
		const entries = vi.spyOn(store.audit, "entries");
		expect(await new Advisories(parts).list()).toHaveProperty("complete", true);
		expect(entries.mock.calls).toMatchObject([[{ from: 1 }]]);
	});
});
