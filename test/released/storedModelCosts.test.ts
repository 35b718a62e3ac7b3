/** The models that release 0.4.0 stored state the cost of all that they contain. That release stated only their last job's. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { ReleasedOrganizations } from "./organizations.ts";

const MEASUREMENT = "96f40d8804805e5ba47b99c021c38cd2";
/** The training that the measurement's approval covered. Its model was removed at every member. */
const ADMISSIONS = "808b13fe6cbe00966e004ae540273f88";
/** A later training of North Clinic alone, on the measured schema. */
const LOCAL = "ce93abce2f9aa57f35ed741dc2f93082";
const TEST_MS = 300_000;

let organizations: ReleasedOrganizations;

beforeAll(async () => {
	organizations = await ReleasedOrganizations.unpack("d6ae07fd");
	await organizations.start();
}, TEST_MS);

afterAll(() => organizations?.end());

it.each(["north-clinic", "harbor-hospital", "eastgate"])(
	"states a joint training's total at %s",
	async (slug) => {
		const client = await organizations.client(slug);
		const { modelCost, promise } = await client.call("job.show", { job: ADMISSIONS });
		expect(promise?.epsilon).toBe(1.67);
		expect(modelCost).toMatchObject({
			status: "known",
			epsilon: 2,
			delta: 1e-6,
			parts: [{ id: ADMISSIONS }, { kind: "schema", id: MEASUREMENT, epsilon: 0.6, delta: 1e-7 }],
		});
	},
);

it("counts the measurement in a later model, and nothing else", async () => {
	const client = await organizations.client("north-clinic");
	const { models } = await client.call("model.list", {});
	const { epsilon, cost } = models.find(({ job }) => job === LOCAL)!;
	expect(cost.parts.map(({ id }) => id)).toEqual([LOCAL, MEASUREMENT]);
	// Two Gaussian releases at 0.86 and 0.6 compose to at least 1.03, and their sum is 1.46.
	expect(epsilon).toBeGreaterThan(1.03);
	expect(epsilon).toBeLessThan(1.2);
	expect(models.find(({ name }) => name === "interrupted")?.epsilon).toBeCloseTo(1.39711, 5);
});

it.each([
	["html", /total cost.*epsilon 2 at delta.*names and kinds of the columns.*for this job alone/s],
	["csv", /,modelCost\.epsilon,2\r\n/],
] as const)("states the total in a job's %s report", { timeout: TEST_MS }, async (format, pattern) => {
	const client = await organizations.client("north-clinic");
	const { base64 } = await client.call("job.report", { job: ADMISSIONS, format });
	expect(Buffer.from(base64, "base64").toString()).toMatch(pattern);
});
