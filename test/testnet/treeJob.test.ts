import { expect, test } from "vitest";
import { nodeAttacks } from "../../testnet/attacks/nodeAttacks.ts";
import { testnetJob } from "../../testnet/job.ts";
import { parseOptions } from "../../testnet/options.ts";

const jobWith = (...args: string[]) =>
	testnetJob(parseOptions(["--job", "configs/jobs/spambase-explainable.yaml", ...args]));

test("a job for tables takes rounds and epsilon from the command line", async () => {
	const { traits, training } = await jobWith("--rounds", "25", "--epsilon", "3");
	expect(traits).toMatchObject({ rounds: 25, promise: { epsilon: 3 } });
	expect(training?.model.kind).toBe("explainable_boosting");
});

test("attacks on networks are refused for it, instead of doing nothing", async () => {
	await expect(jobWith("--attack", Object.keys(nodeAttacks)[0]!)).rejects.toThrow(/--attack is for networks/);
});
