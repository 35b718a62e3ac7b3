/** An exact study whose cohort is below the charter's minimum at one of three nodes. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";

const number = { kind: "number", bounds: [0, 200] };
const description = { name: "patients", features: { scale: "unit", columns: { x: number, y: number } } };
/** The number of each node's 100 records that are in the cohort `x >= 100`. */
const COHORTS = [40, 10, 9];
const WARNING = "Your node has counted your records";

it("warns only that node's approver, whose remedy works", async () => {
	const fleet = await Fleet.start(3, () => ({ policy: { autoApproveJobs: false } }));
	onTestFinished(() => fleet.end());
	await fleet.found({ privacyFloor: { allowExactResults: true }, dataRequirements: { minimumRecords: 10 } });
	for (const [site, node] of fleet.nodes.entries()) {
		const path = join(node.directory, "patients.csv");
		const rows = Array.from({ length: 100 }, (_, row) => [row + COHORTS[site]!, (37 * row + site) % 89]);
		await writeFile(path, ["x,y", ...rows].join("\n"));
		await node.call("data.add", { name: "patients", path, description, accept: true });
	}
	const [author, enough, few] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	const submit = async (where: string) => {
		const analyses = [{ kind: "glm", formula: "y ~ x" }];
		const data = { set: "patients", where };
		const spec = { name: "trend", technique: "study", data, privacy: { mechanism: "none" }, analyses };
		const { id } = await author.call("job.submit", { spec });
		for (const node of [enough, few]) await eventually(() => readRequest(node, id));
		return id;
	};

	const narrow = await submit("x >= 100");
	expect(await readRequest(few, narrow)).toContain(WARNING);
	expect(await readRequest(enough, narrow)).not.toContain(WARNING);
	const { token } = await few.call("token.create", { name: "auditor", role: "auditor" });
	const auditor = few.connect(token);
	expect(await readRequest(auditor, narrow)).not.toContain(WARNING);
	await few.call("job.reject", { job: narrow });

	const wide = await submit("x >= 60");
	expect(await readRequest(few, wide)).not.toContain(WARNING);
	for (const node of [enough, few]) await node.call("job.approve", { job: wide });
	await author.untilCompleted(wide);

	// An approval includes the deliveries that arrived while the study was waiting.
	const filled = await submit("x >= 100");
	expect(await readRequest(few, filled)).toContain(WARNING);
	const path = join(few.directory, "delivery.csv");
	await writeFile(
		path,
		["x,y", ...Array.from({ length: 60 }, (_, row) => [120 + row, 100 + ((37 * row) % 89)])].join("\n"),
	);
	await few.call("data.extend", { name: "patients", path, accept: true });
	expect(await readRequest(few, filled)).not.toContain(WARNING);
});

async function readRequest(reader: Pick<FleetNode, "call">, id: string): Promise<string> {
	return JSON.stringify(await reader.call("inbox.show", { request: id }));
}
