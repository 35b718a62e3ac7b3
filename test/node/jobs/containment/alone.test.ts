/** A single-organization job releases nothing after its abort. */
import { afterEach, expect, it, vi } from "vitest";
import { ownCharter } from "../../../../node/jobs/singleOrganization.ts";
import { RoundCharges } from "../../../../node/jobs/tasks/roundCharges.ts";
import type { WorkerTask } from "../../../../node/jobs/tasks/trainingTasks.ts";
import { tally } from "./faultyTechnique.ts";
import { startMembers } from "./member.ts";

vi.mock("../../../../src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));
afterEach(() => void vi.restoreAllMocks());

it("neither charges nor releases the round that an abort interrupts", async () => {
	const { traits } = tally;
	vi.spyOn(tally, "traits").mockImplementation((spec) => ({ ...traits(spec), run: "alone", sums: "none" }));
	const charge = vi.spyOn(RoundCharges.prototype, "release");
	const [site] = await startMembers(1);
	const { rules } = site.options.charter();
	const own = ownCharter(site.peer, "Site 0");
	const charter = { ...own, rules: { ...own.rules, privacyFloor: rules.privacyFloor } };

	const [computing, computed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const run = async (task: WorkerTask) => {
		if (task.kind === "site" && task.name === "contribute") {
			computing.resolve();
			await computed.promise;
		}
		return site.options.pool.run(task);
	};
	await site.start({
		of: "organization",
		charter: () => charter,
		charterByHash: () => charter,
		pool: { tell() {}, run } as never,
	});

	const job = await site.submit();
	await computing.promise;
	const aborting = site.jobs.abort({ job });
	computed.resolve();
	await aborting;
	expect.soft(charge).not.toHaveBeenCalled();
	expect(await site.options.store.audit.latest(9, { job, types: ["release.made"] })).toEqual([]);
});
