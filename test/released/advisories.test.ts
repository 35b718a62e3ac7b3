/** `althing doctor` names the results of each released store that the advisories concern. */
import { expect, it, onTestFinished } from "vitest";
import type { AdvisoryView } from "../../node/api/operations/advisories.ts";
import { summaryLines } from "../../node/cli/operations/advisories.ts";
import { affectedReleases } from "../../node/monitoring/advisories/list/advisory.ts";
import { ADVISORIES } from "../../node/monitoring/advisories/list/index.ts";
import type { ReleasedCommit } from "./commits.ts";
import { waitFor } from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

const NORTH = "north-clinic";
const LONG = { timeout: 300_000 };

async function open(commit: ReleasedCommit): Promise<ReleasedOrganizations> {
	const organizations = await ReleasedOrganizations.unpack(commit, [NORTH]);
	onTestFinished(() => organizations.end());
	await organizations.start();
	return organizations;
}

/** Returns each advisory's results as sorted lines. */
async function examine(organizations: ReleasedOrganizations, options: string[] = []) {
	const { advisories } = (await organizations.answer(NORTH, "doctor", options)) as {
		advisories: AdvisoryView[];
	};
	const lines = ({ results }: AdvisoryView) =>
		results.map(({ verdict, kind, name, cause }) => `${verdict} ${kind} ${name}: ${cause}`).sort();
	return Object.fromEntries(advisories.map((advisory) => [advisory.id, lines(advisory)]));
}

it("finds the results of 0.1.0, which kept no log", LONG, async () => {
	const found = await examine(await open("03bc768"));

	expect(found["ALT-109"]).toHaveLength(3);
	expect(found["ALT-109"]).toContain("may job digits-8x8: version");
	expect(found["ALT-111"]).toContain("may dataset digits-8x8: version");
	expect(found["ALT-041"]).toBeUndefined();
});

it("finds the results of 0.2.0, and none for what it had fixed", LONG, async () => {
	const organizations = await open("39eec549");
	const found = await examine(organizations);
	const { advisories } = (await organizations.answer(NORTH, "doctor --all-advisories")) as {
		advisories: AdvisoryView[];
	};

	expect(advisories).toHaveLength(ADVISORIES.length);
	expect(advisories.find(({ id }) => id === "ALT-109")).toHaveProperty("canApply", false);
	expect(summaryLines(advisories).join("\n")).not.toMatch(/Parquet|\bR\b/);
	expect(found["ALT-034"]).toContain("may job spambase-boosted-trees: version");
	expect(found["ALT-058"]).toEqual([
		"may job breast-cancer-vertical-trees: version",
		"may job breast-cancer-vertical: version",
	]);
	expect(found["ALT-088"]).toEqual(["may key of the federation: version"]);
	expect(found["ALT-109"]).toBeUndefined();
});

it("finds the results of store format 8, for an auditor but not for an analyst", LONG, async () => {
	const organizations = await open("9350ca2f");
	const as = (name: string) => ["--token-file", organizations.path(NORTH, `${name}.token`)];
	const found = await examine(organizations, as("auditor"));

	expect(found["ALT-016"]).toEqual(["may job exact-survival: mixed"]);
	expect(found["ALT-046"]).toEqual(["may job exact-study: version", "may job exact-survival: version"]);
	expect(found["ALT-014"]).toBeUndefined();
	await expect(organizations.answer(NORTH, "doctor --advisory ALT-046", as("analyst"))).rejects.toMatchObject(
		{ code: "rpc.forbidden" },
	);
});

it("finds the results of store format 9, and no new one", LONG, async () => {
	const organizations = await open("50e6a5ce");
	const found = await examine(organizations);

	expect(found["ALT-046"]).toEqual(["may job mixed-study: version", "may job site-study: version"]);
	expect(found["ALT-052"]).toEqual(["may job own-code: version"]);
	expect(found["ALT-016"]).toBeUndefined();
	expect(JSON.stringify(found)).not.toContain("expired-count");

	await organizations.registerMoved("admissions");
	const client = await organizations.client(NORTH);
	const spec = {
		name: "fresh",
		technique: "differential_privacy",
		data: { set: "admissions" },
		model: { kind: "logistic_regression" },
		training: { rounds: 2, optimizer: "sgd" },
		privacy: { epsilon: 0.5 },
	};
	const { id: job } = await client.call("job.submit", { spec });
	await waitFor("the new job", async () => (await client.call("job.status", { job })).state === "completed");
	await organizations.stop();
	await organizations.start();

	const later = await examine(organizations);
	expect(later["ALT-046"]).toEqual(found["ALT-046"]);
	expect(JSON.stringify(later)).not.toMatch(/job fresh|dataset admissions/);
});

it("finds no result of 0.4.0 for a fault that it had fixed", LONG, async () => {
	const found = await examine(await open("d6ae07fd"));
	const fixedBefore = ADVISORIES.filter((advisory) => !affectedReleases(advisory).includes("0.4.0"));

	expect(fixedBefore.flatMap(({ id }) => (found[id] ?? []).map((line) => `${id} ${line}`))).toEqual([]);
});
