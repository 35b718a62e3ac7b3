/** A result of a released store says which version computed it, and `althing doctor` lists it. */
import { expect, it, onTestFinished } from "vitest";
import type { AdvisoryView } from "../../node/api/operations/advisories.ts";
import type { ReleasedCommit } from "./commits.ts";
import { waitFor } from "./expectations.ts";
import { ReleasedOrganizations } from "./organizations.ts";
import { runCommand } from "./presentation/commandLine.ts";

const NORTH = "north-clinic";
const LONG = { timeout: 300_000 };

async function open(commit: ReleasedCommit): Promise<ReleasedOrganizations> {
	const organizations = await ReleasedOrganizations.unpack(commit, [NORTH]);
	onTestFinished(() => organizations.end());
	await organizations.start();
	return organizations;
}

async function examine(organizations: ReleasedOrganizations, options: string[] = []): Promise<AdvisoryView> {
	const report = await organizations.answer(NORTH, "doctor", options);
	return (report as { advisories: AdvisoryView[] }).advisories[0]!;
}

it.each<[ReleasedCommit, string]>([
	["03bc768", "0.1.0"],
	["39eec549", "0.2.0"],
	["d6ae07fd", "0.4.0"],
	["e17b3432", "0.5.0"],
])("each result of %s says that %s computed it, and doctor lists it", LONG, async (commit, version) => {
	const organizations = await open(commit);
	const client = await organizations.client(NORTH);
	const notice = `computed by Althing ${version}.`;
	const { affected, results } = await examine(organizations);
	expect(affected).toEqual([version]);

	for (const { id: job, state, name } of (await client.call("job.list", {})).jobs) {
		if (state !== "completed") continue;
		expect(results, name).toContainEqual(expect.objectContaining({ kind: "job", id: job }));
		expect((await client.call("job.show", { job })).notices?.join(), name).toContain(notice);
		for (const command of ["watch", "status"]) {
			const given = ["--data-dir", organizations.path(NORTH, "node"), "job", command, job];
			expect(await runCommand(given), name).toContain(notice);
		}
		expect((await client.call("job.report", { job, format: "csv" })).warning, name).toContain(notice);
		const { base64 } = await client.call("job.report", { job, format: "html" });
		expect(Buffer.from(base64, "base64").toString(), name).toContain(notice);
	}
	for (const { id: job, name } of (await client.call("model.list", {})).models) {
		const { card, versionWarning, formats } = await client.call("model.show", { job });
		expect(card.slice(0, card.indexOf("## Methods")), name).toContain(notice);
		expect(versionWarning, name).toContain(notice);
		// Predictions and evaluations get their warnings in the same way.
		const exported = await client.call("model.export", { job, format: formats[0]! });
		expect(exported.versionWarning, name).toContain(notice);
	}
});

it(
	"an auditor can list the results, also by the ID of a former advisory, but an analyst cannot",
	LONG,
	async () => {
		const organizations = await open("9350ca2f");
		const ask = (id: string, name: string) =>
			organizations.answer(NORTH, `doctor --advisory ${id}`, [
				"--token-file",
				organizations.path(NORTH, `${name}.token`),
			]);

		expect(await ask("ALT-046", "auditor")).toEqual(await examine(organizations));
		await expect(ask("ALT-152", "auditor")).rejects.toMatchObject({ code: "usage.invalid" });
		await expect(ask("ALT-046", "analyst")).rejects.toMatchObject({ code: "rpc.forbidden" });
	},
);

it("neither a job that never started nor a new one is listed", LONG, async () => {
	const organizations = await open("50e6a5ce");
	const { results } = await examine(organizations);
	expect(results.map(({ name }) => name)).toContain("site-study");
	expect(results.map(({ name }) => name)).not.toContain("expired-count");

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

	expect((await examine(organizations)).results).toEqual(results);
	const shown = await (await organizations.client(NORTH)).call("job.show", { job });
	expect(shown.earlierVersion).toBeUndefined();
	expect(shown.codedNotices).toBeUndefined();
	expect(shown.spec).not.toHaveProperty("edition");
	expect(await (await organizations.client(NORTH)).call("model.show", { job })).not.toHaveProperty(
		"versionWarning",
	);
});
