/** Helpers for comparing a released version's data with what the current daemons make of it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect } from "vitest";
import { parse } from "yaml";
import type { JobDetail } from "../../node/index.ts";
import { until } from "../../testnet/deadline.ts";
import type { ReleasedCommit } from "./commits.ts";
import { hideRecordedValues } from "./hiddenValues.ts";
import type { ReleasedOrganizations } from "./organizations.ts";

/** Returns what each command printed, by organization and command. A command that failed has `error` with its code. */
export function readAnswers(commit: ReleasedCommit): Record<string, Record<string, unknown>> {
	return JSON.parse(
		gunzipSync(readFileSync(join(import.meta.dirname, commit, "answers.json.gz"))).toString(),
	);
}

const UNFINISHED = ["proposed", "queued", "running", "waiting"];
/** What a job shows only while it is under way. */
const UNDER_WAY = [
	"awaited",
	"coordinator",
	"secureSum",
	"term",
	"expiresAt",
	"reason",
	"now",
	"nextStep",
	"progress",
	"cause",
	"here",
	"held",
	"summary",
	"presentation",
];

/** Returns a recorded answer as it is after the upgrade, which ends unfinished jobs. */
function endUnfinished(answer: unknown): unknown {
	return JSON.parse(JSON.stringify(answer), (_, value) => {
		if (!UNFINISHED.includes(value?.state)) return value;
		// A study that never started shows the most rounds that it could take in this version.
		const omitted = value.state === "proposed" ? [...UNDER_WAY, "rounds"] : UNDER_WAY;
		const kept = Object.entries(value).filter(([key]) => !omitted.includes(key));
		return { ...Object.fromEntries(kept), state: "failed" };
	});
}

/** Returns a recorded answer as it is after the upgrade, which lowers larger budgets to 24 and keeps their spending. */
function lowerBudgets(answer: unknown): unknown {
	return JSON.parse(JSON.stringify(answer), (_, value) => {
		if (value?.epsilonRemaining === undefined || !(value.epsilon > 24)) return value;
		const epsilonRemaining = Math.max(0, 24 - (value.epsilonDelegated ?? 0) - value.epsilonSpent);
		return { ...value, epsilon: 24, epsilonRemaining };
	});
}

/** What is the same on every machine and at every moment: only the ends of absolute paths were kept. */
function lasting(answer: unknown): object {
	return JSON.parse(JSON.stringify(answer), (key, value) => {
		if (key === "path") return expect.stringMatching(new RegExp(`/${value}$`));
		// A study and its part have the same creation time, so a dataset may list either of them first.
		if (key === "jobs" && typeof value?.[0] === "string")
			return expect.toSatisfy((ids: string[]) => ids.toSorted().join() === value.toSorted().join());
		return value;
	});
}

export async function waitFor(what: string, test: () => Promise<boolean>, why?: () => string): Promise<void> {
	const limits = { what, timeoutMs: 300_000, signal: new AbortController().signal };
	await until(async () => (await test()) || undefined, limits, why);
}

/** Expects each command to print what the release printed, new fields aside. */
export async function expectAnswers(
	organizations: ReleasedOrganizations,
	slug: string,
	answers: Readonly<Record<string, unknown>>,
): Promise<void> {
	for (const [command, answer] of Object.entries(answers)) {
		const printed = await organizations.answer(slug, command).catch((error: unknown) => ({ error }));
		expect
			.soft(makeComparable(command, printed), `althing ${command}`)
			.toMatchObject(
				lasting(makeComparable(command, hideRecordedValues(lowerBudgets(endUnfinished(answer))))),
			);
	}
}

function makeComparable(command: string, printed: unknown): unknown {
	if (command === "model ls") return withoutFits(printed);

	// The rules are YAML inside a string, where a new rule is a new field too.
	const { file } = printed as { file?: string };
	if (command !== "federation rules" || file === undefined) return printed;
	return { ...(printed as object), file: parse(file) };
}

/** Releases up to 0.4.0 listed only trained models. */
function withoutFits(printed: unknown): unknown {
	const { models } = printed as { models?: object[] };
	return models === undefined ? printed : { models: models.filter((model) => !("analysis" in model)) };
}

/** Expects the token `NAME.token` to list this many jobs, and to be refused an administrator's command. */
export async function expectLimitedToken(
	organizations: ReleasedOrganizations,
	slug: string,
	name: string,
	jobCount: number,
): Promise<void> {
	const token = ["--token-file", organizations.path(slug, `${name}.token`)];
	expect(await organizations.answer(slug, "job ls", token)).toHaveProperty("jobs.length", jobCount);
	await expect(organizations.answer(slug, "token create other --role admin", token)).rejects.toMatchObject({
		code: "rpc.forbidden",
	});
}

/** Waits until a job has ended at this organization, and expects it to have completed. */
export async function expectCompleted(
	organizations: ReleasedOrganizations,
	slug: string,
	job: string,
): Promise<JobDetail> {
	const client = await organizations.client(slug);
	await waitFor(`${slug} to end the job`, async () => {
		const { state } = await client.call("job.status", { job });
		return ["completed", "failed", "aborted", "rejected", "expired"].includes(state);
	});

	const detail = await client.call("job.show", { job });
	expect(detail.state, detail.reason).toBe("completed");
	return detail;
}

/** Expects an interrupted training to have ended everywhere, with its charges and its last model. */
export async function expectEndedByUpgrade(organizations: ReleasedOrganizations, job: string): Promise<void> {
	for (const slug of organizations.slugs) {
		const client = await organizations.client(slug);
		const { state, reason, round, history } = await client.call("job.show", { job });
		expect([state, reason], slug).toEqual(["failed", expect.stringContaining("Submit it again")]);
		expect(history.at(-1)!.epsilonSpent).toBeGreaterThan(0);
		await expect(client.call("job.resume", { job })).rejects.toMatchObject({ code: "job.ended" });
		expect(await organizations.answer(slug, "budget audit")).toMatchObject({ differences: [] });

		const model = await client.call("model.show", { job });
		// A node that was killed may not have applied its last round.
		expect([round - 1, round], slug).toContain(model.round);
		const { files } = await client.call("model.export", { job, format: model.formats[0]! });
		expect(files.length).toBeGreaterThan(0);
	}
}

/** Restarts the nodes alone at a date by which the token `NAME.token` has ended, and expects their logs to verify. */
export async function expectOpensLater(
	organizations: ReleasedOrganizations,
	slug: string,
	name: string,
	date: string,
): Promise<void> {
	await organizations.stop();
	organizations.setDate(date);
	await organizations.start();

	const token = ["--token-file", organizations.path(slug, `${name}.token`)];
	await expect(organizations.answer(slug, "job ls", token)).rejects.toThrow(/expired/);
	for (const other of organizations.slugs)
		expect(await organizations.answer(other, "audit verify")).toMatchObject({ holds: true });
}

/** Expects a report of each completed job, and returns them. */
export async function expectReports(
	organizations: ReleasedOrganizations,
	slug: string,
): Promise<{ name: string; html: string }[]> {
	const client = await organizations.client(slug);
	const completed = (await client.call("job.list", {})).jobs.filter(({ state }) => state === "completed");

	const reports = [];
	for (const { id: job, name } of completed) {
		const { base64 } = await client.call("job.report", { job, format: "html" });
		const html = Buffer.from(base64, "base64").toString();
		// A model's report has the disclosure statement as a table, and any other report has it as sentences.
		expect(html, name).toMatch(
			/The following was revealed|Revealed to |Appendix: What the training revealed<.*?Revealed to.*?<td.*?Status: /s,
		);
		expect(html, name).not.toMatch(/undefined|NaN|\[object/);
		await client.call("job.report", { job, format: "csv" });
		reports.push({ name, html });
	}
	return reports;
}

/** Has `proposer` ask for new shares, and expects everybody to get one of the same key. */
export async function expectRenewal(
	organizations: ReleasedOrganizations,
	proposer: string,
	before: { readonly epoch: number; readonly publicKeys: object },
): Promise<void> {
	await (await organizations.client(proposer)).call("keys.refresh", {});

	for (const slug of organizations.slugs) {
		const client = await organizations.client(slug);
		await waitFor(`${slug} to have a renewed share`, async () => {
			const { key } = await client.call("keys.show", {});
			return (
				(key?.epoch ?? 0) > before.epoch && key?.holders.some(({ self, ready }) => self && ready) === true
			);
		});
		expect((await client.call("keys.show", {})).key?.publicKeys).toEqual(before.publicKeys);
	}
}
