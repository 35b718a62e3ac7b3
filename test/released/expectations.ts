/** Helpers for comparing a released version's data with what the current daemons make of it. */
import { expect } from "vitest";
import { until } from "../../testnet/deadline.ts";
import type { ReleasedOrganizations } from "./organizations.ts";

/** What is the same on every machine and at every moment: only the ends of absolute paths were kept. */
function lasting(answer: unknown): object {
	return JSON.parse(JSON.stringify(answer), (key, value) => {
		if (key === "path") return expect.stringMatching(new RegExp(`/${value}$`));
		// A job that runs says so, and after a while alone that it waits for the others.
		return key === "state" && value === "running" ? expect.stringMatching(/^(running|waiting)$/) : value;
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
	for (const [command, answer] of Object.entries(answers))
		expect
			.soft(await organizations.answer(slug, command), `althing ${command}`)
			.toMatchObject(lasting(answer));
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
		expect(html, name).toContain("The following was revealed");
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
