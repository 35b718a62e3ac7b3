/** A training that leaves out each site, on whole nodes: from the command to the report, through a crash. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { SplineAnswer } from "../../src/techniques/boostedSplines/validation/answer.ts";
import { buildClinicSchema, simulateClinic } from "../../testnet/simulate/clinicTable.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SITE_ROWS = [400, 300, 200];
const REQUEST = { data: "clinic", features: ["age", "crp", "ward"], exact: true, federation: true };

let fleet: Fleet;

async function althing(node: number, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", fleet.node(node).directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout;
}

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ policy: { exactResultsPerYear: 100 } }));
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
		dataRequirements: { minimumRecords: 0 },
	});
	for (const [index, node] of fleet.nodes.entries()) {
		const path = join(fleet.base, `clinic-${index}.csv`);
		await writeFile(path, simulateClinic(SITE_ROWS[index]!, index + 1));
		await node.call("data.add", { name: "clinic", path, description: buildClinicSchema("clinic") });
	}
});

afterAll(() => fleet?.end());

it("reports every site, and withholds one whose policy changes during a restart", async () => {
	const [submitter, other, crashing] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	await expect(
		submitter.call("train.plan", { ...REQUEST, federation: false, leaveSitesOut: true }),
	).rejects.toThrow("--leave-sites-out needs --exact and --federation");

	const flags = `train --data clinic --features ${REQUEST.features.join()} --exact --federation --leave-sites-out`;
	const printed = await althing(0, ...flags.split(" "), "--output", join(fleet.base, "model"));
	expect(printed).toMatch(/Performance with each site left out.*900 records.*Spread between sites/s);
	for (const { organization } of fleet.nodes) expect(printed).toMatch(new RegExp(`${organization} +\\d00 `));

	const first = (await submitter.call("job.list", {})).jobs[0]!.id;
	const answer = (await other.untilCompleted(first)).answer as unknown as SplineAnswer;
	expect(answer.leftOut!.spread!.map(({ label }) => label)).toContain("AUC");
	const report = await other.call("job.report", { job: first, format: "html" });
	expect(Buffer.from(report.base64, "base64").toString()).toContain("AUC by site, with each site left out");

	const { started } = await submitter.call("train.start", { ...REQUEST, leaveSitesOut: true });
	const { job } = started!;
	await crashing.untilJob(job, ({ progress }) => progress?.phase === "adding trees");
	await crashing.kill();
	await crashing.configure({ policy: { leftOutPerformance: "withhold" } });
	await crashing.start();

	const jobs = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	for (const one of jobs) expect(one.answer).toEqual(jobs[0]!.answer);
	expect(await crashing.modelHash(job)).toBe(await submitter.modelHash(first));
	const { pooled, sites } = (jobs[0]!.answer as unknown as SplineAnswer).leftOut!;
	expect(pooled).toEqual(answer.leftOut!.pooled);
	expect(sites.map(({ withheld }) => withheld).sort()).toEqual(["complement", "policy", undefined]);
	expect(await althing(1, "job", "show", job)).toContain(
		`Metrics for ${crashing.organization} are withheld: its policy`,
	);
});
