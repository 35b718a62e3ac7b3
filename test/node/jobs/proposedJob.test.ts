import { expect, it } from "vitest";
import { proposedJob } from "#node/jobs/proposedJob.ts";
import { flowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";
import { charter, organizations } from "./judging.ts";

it("leaves out a Flower app's sampling only between two organizations", () => {
	const { name, data, model } = flowerJob();
	const selection = { strategy: "poisson", probability: 0.5 };
	const plain = { privacy: { mechanism: "none" }, robustness: { mode: "none" } };
	const job = { name, data, model, training: { algorithm: "fedavg", rounds: 2 }, selection, ...plain };
	const options = { datasets: { get: () => undefined }, network: {} };
	const propose = (members: number) =>
		proposedJob(job, charter({}, organizations(members)), options as never);

	expect(propose(3).spec).toMatchObject({ selection });
	expect(propose(2).spec).not.toHaveProperty("selection");
	expect(propose(2).notices).toContainEqual(expect.stringContaining("Both organizations take part"));
});
