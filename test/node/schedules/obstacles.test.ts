/** What a schedule shows between its attempts. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { checkJobFile } from "#node/jobs/status/jobCheck.ts";
import { Schedules } from "#node/schedules/schedules.ts";
import { openStore } from "#node/store/store.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { silentLog } from "../network/fixtures.ts";

const caller = { tokenId: "1", tokenName: "ann", role: "data_scientist" } as const;
const name = "census";

it.each([
	["hasExpired", "`althing token rotate ann`"],
	["hasJumped", "`althing budget clock --confirm`"],
] as const)(
	"shows the command for %s before a job is due, and no longer once it has run",
	async (cause, command) => {
		const world = { nowMs: Date.parse("2028-01-01"), hasExpired: false, hasJumped: false };
		const directory = await mkdtemp(join(tmpdir(), "althing-schedules-"));
		const store = await openStore({ directory, key: new Uint8Array(32) });
		const checked = { problems: [], spec: {}, cost: { promise: { epsilon: 1, delta: 0 } } };
		const schedules = new Schedules({
			store,
			jobs: { check: async () => checked } as never,
			time: () => ({ wallMs: world.nowMs, trustedMs: world.nowMs, hasJumped: world.hasJumped }),
			submitterNamed: () => (world.hasExpired ? undefined : caller),
			log: silentLog as never,
		});
		onTestFinished(async () => {
			await schedules.stop();
			await store.close();
			await rm(directory, { recursive: true });
		});
		const request = { name, spec: {}, every: "quarter", yearlyEpsilon: 4, start: "2028-03-01" } as const;
		await schedules.add(request, { caller, signal: new AbortController().signal });

		world[cause] = true;
		expect((await schedules.show({ name })).problem?.message).toContain(command);

		world.nowMs = Date.parse("2028-03-02");
		await schedules.submitDue();
		world[cause] = false;
		expect((await schedules.show({ name })).problem).toBeUndefined();
	},
);

it("submits nothing for a stored job file with a removed option, and shows the refusal", async () => {
	const world = { nowMs: Date.parse("2028-01-01"), isUpgraded: false };
	const directory = await mkdtemp(join(tmpdir(), "althing-schedules-"));
	const store = await openStore({ directory, key: new Uint8Array(32) });
	const judge = async (job: object) => {
		if (world.isUpgraded) checkAnyJob(job);
		return { problems: [], cost: { promise: { epsilon: 1, delta: 0 } } } as never;
	};
	const submit = vi.fn();
	const schedules = new Schedules({
		store,
		jobs: { check: ({ file }: { file: string }) => checkJobFile(file, judge), submit } as never,
		time: () => ({ wallMs: world.nowMs, trustedMs: world.nowMs, hasJumped: false }),
		submitterNamed: () => caller,
		log: silentLog as never,
	});
	onTestFinished(async () => {
		await schedules.stop();
		await store.close();
		await rm(directory, { recursive: true });
	});
	const privacy = { epsilon: 1, tightNoise: false };
	const spec = { data: { set: "digits-8x8" }, model: { kind: "softmax_regression" }, privacy };
	const request = { name, spec, every: "quarter", yearlyEpsilon: 4, start: "2028-03-01" } as const;
	await schedules.add(request, { caller, signal: new AbortController().signal });

	Object.assign(world, { nowMs: Date.parse("2028-03-02"), isUpgraded: true });
	await schedules.submitDue();
	expect(submit).not.toHaveBeenCalled();
	expect((await schedules.show({ name })).problem?.message).toContain("privacy.tightNoise false");
});
