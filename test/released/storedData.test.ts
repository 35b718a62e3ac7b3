/** Data directories written by commit 03bc768 open whole. */
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { JobDetail, RoundView } from "../../node/api/jobs/jobs.ts";
import answers from "./03bc768/answers.json" with { type: "json" };
import { expectAnswers, expectEndedByUpgrade, waitFor } from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";

/** Stopped when 19 of its 100 rounds were certified. */
const INTERRUPTED = "c81ee54d6b7abc98674ea8e5afb43bdd";
const CERTIFIED_ROUNDS = 19;
const NORTH = "north-clinic";
const AUDITORS_TOKEN = "althing_known-to-this-test-alone";

/** Two starts of five daemons and some rounds: less than a minute, unless others use the machine as well. */
const TEST_MS = 600_000;

const slugs = Object.keys(answers) as (keyof typeof answers)[];
let organizations: ReleasedOrganizations;

beforeAll(async () => {
	organizations = await ReleasedOrganizations.unpack("03bc768");
	await nameAuditorsToken();
	await organizations.start();
}, TEST_MS);

afterAll(() => organizations?.end());

/** The store has a token's hash alone: another text takes its place, in the record as it was written. */
async function nameAuditorsToken(): Promise<void> {
	const path = organizations.path(NORTH, "node", "rpc-tokens.json");
	const stored = JSON.parse(await readFile(path, "utf8"));
	const reader = stored.tokens.find(({ name }: { name: string }) => name === "reader");
	reader.sha256 = createHash("sha256").update(AUDITORS_TOKEN).digest("hex");
	reader.expiresAt = new Date(Date.now() + 86_400_000).toISOString();
	await writeFile(path, `${JSON.stringify(stored, null, "\t")}\n`);
	await writeFile(organizations.path(NORTH, "auditors-token"), AUDITORS_TOKEN, { mode: 0o600 });
}

describe("each organization alone", () => {
	it.each(slugs)("%s answers as it did, new fields aside", async (slug) => {
		await expectAnswers(organizations, slug, answers[slug]);
	});

	it("tells of the interrupted job's rounds, also where only the journal is left of them", async () => {
		const seen = await Promise.all(slugs.map(async (slug) => (await show(slug)).history.map(certified)));
		const all = seen[slugs.indexOf(NORTH)] as Partial<RoundView>[];
		expect(all.map(({ round }) => round)).toEqual([...Array(CERTIFIED_ROUNDS).keys()]);
		for (const rounds of seen) {
			expect(rounds.length).toBeGreaterThanOrEqual(CERTIFIED_ROUNDS - 1);
			expect(rounds).toEqual(all.slice(0, rounds.length));
		}
	});

	it("ends the interrupted job, and keeps its charges and its last model", async () => {
		await expectEndedByUpgrade(organizations, INTERRUPTED);
	});

	it("begins an audit log that says what is older than it", async () => {
		const factsOf = async (type: string) =>
			(
				(await organizations.answer(NORTH, `audit tail -n 1 --type ${type}`)) as {
					facts: Record<string, unknown>;
				}
			).facts;
		expect((await factsOf("log.began")).earlierRecords).toBeGreaterThan(0);
		expect(await factsOf("data.added")).toHaveProperty("since");
		expect((await factsOf("charter")).members).toHaveLength(5);
	});

	it("lets the auditor's token read, and nothing else", async () => {
		const token = ["--token-file", organizations.path(NORTH, "auditors-token")];
		const audit = await organizations.answer(NORTH, "budget audit", token);
		expect(audit).toMatchObject(answers[NORTH]["budget audit"]);
		await expect(organizations.answer(NORTH, "data rm third", token)).rejects.toMatchObject({
			code: "rpc.forbidden",
		});
	});
});

describe("all five together", () => {
	beforeAll(async () => {
		const peers = await organizations.registerMoved("digits-8x8");
		await organizations.stop();
		await organizations.start(peers);
	}, TEST_MS);

	it("make themselves a key, which their charter does not speak of", { timeout: TEST_MS }, async () => {
		for (const slug of slugs) {
			const client = await organizations.client(slug);
			await waitFor(`${slug} to have its share`, async () => {
				const { key } = await client.call("keys.show", {});
				return key?.holders.some(({ self, ready }) => self && ready) === true;
			});
		}
	});

	it("go on changing their charter, whose versions so far were certified in another way", {
		timeout: TEST_MS,
	}, async () => {
		const [leaving, ...staying] = [...slugs].reverse() as [string, ...string[]];
		const client = await organizations.client(leaving);
		const { charterVersion, members } = await client.call("federation.show", {});
		await client.call("federation.leave", {});
		for (const slug of staying) {
			const other = await organizations.client(slug);
			await waitFor(`${slug} to know the next version`, async () => {
				const view = await other.call("federation.show", {});
				return view.charterVersion > charterVersion && view.members.length < members.length;
			});
		}
	});
});

/** What is the same for everybody. */
function certified({ round, survivors, evaluationLoss, accuracy }: RoundView): Partial<RoundView> {
	return { round, survivors, evaluationLoss, accuracy };
}

async function show(slug: string): Promise<JobDetail> {
	return (await organizations.client(slug)).call("job.show", { job: INTERRUPTED });
}
