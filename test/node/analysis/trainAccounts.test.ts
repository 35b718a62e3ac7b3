/** The check of `althing train` before its first charge. */
import { expect, it, onTestFinished, vi } from "vitest";
import { TrainAccounts } from "#node/analysis/trainAccounts.ts";
import { nodeConfigSchema } from "#node/config/schema.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { Site } from "../data/deliveries/site.ts";
import { numbers, visits } from "../data/deliveries/visits.ts";
import { onThisThread } from "../jobs/jobsOptions.ts";

async function registerFolder() {
	const site = new Site();
	await site.start();
	onTestFinished(() => site.end());
	await site.write("visits/1.csv", visits(numbers(0, 300)));
	await site.write("visits/2.csv", visits([]));
	await site.add("visits");
	const config = nodeConfigSchema.parse({ organization: { name: "Clinic" } });
	const node = { ...site, config, self: keysForTests(1)[0], pool: { run: onThisThread } };
	const accounts = new TrainAccounts(node as never);

	const spec = {
		technique: "differential_privacy",
		data: { set: "visits" },
		model: { kind: "softmax_regression" },
		privacy: { epsilon: 0.2 },
	};
	return { site, accounts, spec };
}

it("refuses a run that an accepted job leaves no room for", { timeout: 120_000 }, async () => {
	const { site, accounts, spec } = await registerFolder();
	const check = (noiseMultiplier: number) =>
		accounts.check(
			{ dataset: "visits", spec, stream: false, measurement: { noiseMultiplier, selectionDelta: 1e-12 } },
			"ann",
		);
	await check(5.5);

	// The accepted job and the first measurement each cost about 0.9 of a budget of 1.2.
	const costs = [{ partition: "train", event: gaussian(5.5), extraDelta: 0 }] as const;
	site.budgets.commitments.add({ jobId: "accepted", dataset: "visits", analyst: "bob", costs }, () => true);
	await expect(check(5.5)).rejects.toMatchObject({
		code: "budget.exceeded",
		message: expect.stringContaining("unfinished jobs"),
	});
	await check(100);
});

it("refuses a folder that has unregistered records", { timeout: 120_000 }, async () => {
	const { site, accounts, spec } = await registerFolder();
	const check = () => accounts.check({ dataset: "visits", spec, stream: false }, "ann");
	await check();

	await site.write("visits/3.csv", visits(numbers(300)));
	await expect(check()).rejects.toThrow(/such as 3\.csv\. .*data extend visits.*train --data visits/);
});

it("opens no account by reading ahead, and reads the file only once", { timeout: 120_000 }, async () => {
	const { site, accounts } = await registerFolder();
	const text = visits(numbers(1000, 300));
	const file = { path: await site.write("other.csv", text), header: text.split("\n")[0]!.split(",") };
	const survey = vi.spyOn(site.datasets.streams, "survey");

	accounts.readAhead("other", file, new AbortController().signal);
	await vi.waitFor(() => expect(survey).toHaveResolved(), { timeout: 60_000 });
	expect(site.budgets.ledger.account("other")).toBeUndefined();

	await accounts.open({ dataset: "other", file });
	expect(site.budgets.ledger.account("other")).toBeDefined();
	expect(survey).toHaveBeenCalledOnce();
});
