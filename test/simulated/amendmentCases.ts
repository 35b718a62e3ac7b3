/** Amending the rules between live nodes. The cases run in order. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { digitsJob, type Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const EXACT = {
	...digitsJob(),
	training: { algorithm: "fedavg", rounds: 1000 },
	privacy: { mechanism: "none" },
};

/** @param fleet three members with the default rules and the digits, which approve jobs and members automatically */
export function amendmentCases(fleet: () => Fleet): void {
	let exported: string;
	let job: string;

	const cli = (index: number, ...args: string[]) =>
		runCli(["--data-dir", fleet().node(index).directory, ...args]);
	const untilPending = (index: number) =>
		fleet()
			.node(index)
			.untilFederation("the request", ({ pending }) => pending.length > 0);
	const untilVersion = (version: number) =>
		Promise.all(
			fleet().nodes.map((node) =>
				node.untilFederation("the amendment", (view) => view.charterVersion === version),
			),
		);

	it("allows exact results once a quorum has seen the difference and approved", async () => {
		exported = (await cli(0, "federation", "rules")).stdout;
		await expect(fleet().node(0).call("job.submit", { spec: EXACT })).rejects.toThrow(
			/privacyFloor.allowExactResults/,
		);
		const { charterVersion } = await fleet().node(0).call("federation.show", {});
		const file = join(fleet().node(0).directory, "rules.yaml");
		await writeFile(file, exported.replace("allowExactResults: false", "allowExactResults: true"));
		const difference = /requireDifferentialPrivacy: true -> false\n {2}WEAKER/;
		const dryRun = await cli(0, "federation", "amend", "--rules", file, "--dry-run");
		expect(dryRun).toMatchObject({ code: 0, stdout: expect.stringMatching(difference) });
		expect(await fleet().node(0).call("federation.pending", {})).toEqual({ pending: [] });
		expect((await cli(0, "federation", "amend", "--rules", file)).stdout).toMatch(difference);
		const { requestId, approvals } = (await untilPending(1)).pending[0]!;
		expect(approvals).not.toContain(fleet().node(1).peer);
		expect((await cli(1, "federation", "pending")).stdout).toMatch(difference);
		expect((await cli(1, "inbox", requestId)).stdout).toMatch(difference);
		await expect(fleet().node(0).call("federation.reject", { requestId })).rejects.toMatchObject({
			code: "federation.already_approved",
		});
		await fleet().node(1).call("federation.approve", { requestId });
		await untilVersion(charterVersion + 1);
		for (const [index, type] of ["charter.proposed", "charter.answered"].entries()) {
			const { entries } = await fleet()
				.node(index)
				.call("audit.entries", { types: [type], limit: 1 });
			expect(entries).toMatchObject([
				{ actor: expect.any(String), facts: { request: requestId, weakens: true } },
			]);
		}
		job = (await fleet().node(0).call("job.submit", { spec: EXACT })).id;
		await fleet()
			.node(2)
			.untilJob(job, ({ round }) => round > 0);
	});

	it.each([
		["federation.rules_changed", () => ({ rules: exported })],
		["federation.rules_changed", () => ({ rules: { minimumCohort: 2 }, basedOnVersion: 1 })],
		["federation.bad_rules", () => ({ rules: { minimumCohort: 2, basedOnVersion: 99 } })],
		["federation.bad_rules", () => ({ rules: "minimumCohort: [" })],
		["federation.no_change", () => ({ rules: { privacyFloor: { allowExactResults: true } } })],
		["federation.unworkable_rules", () => ({ rules: { minimumCohort: 4 } })],
	])("refuses a proposal with %s", async (code, draft) => {
		await expect(fleet().node(0).call("federation.amend", draft())).rejects.toMatchObject({ code });
	});

	it("ends a running job that a stricter floor refuses, and does not resume it", async () => {
		const rules = { privacyFloor: { allowExactResults: false } };
		const { requestId } = await fleet().node(2).call("federation.amend", { rules });
		await untilPending(0);
		await fleet().node(0).call("federation.approve", { requestId });
		for (const node of fleet().nodes) {
			const { reason } = await node.untilJob(job, ({ state }) => state === "failed");
			expect(reason).toMatch(/privacyFloor.allowExactResults/);
		}
		await fleet().node(1).call("job.resume", { job });
		await fleet()
			.node(1)
			.untilJob(job, ({ state }) => state === "failed");
	});
}
