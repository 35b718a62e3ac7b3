/** Members upgrade weeks apart, so each build must be able to start the common jobs, and to join the other's. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Fleet, type FleetNode } from "../../test/daemon/fleet.ts";
import { STUDY_RULES, STUDY_SETTINGS } from "../../test/daemon/generatedStudies.ts";
import { addSlices, STUDY, stopBlameless } from "../../test/daemon/rollingUpgrade.ts";
import { run } from "../containers/programs.ts";
import { runEverywhere, verifyRecords } from "./fleetChecks.ts";
import { finishStudies, refuseNewestRevision } from "./mixedStudies.ts";

/** The `althing.mjs` of each build. */
export interface Programs {
	readonly earlier: string;
	readonly current: string;
}

const { data } = STUDY;
const COST = { epsilon: 1, delta: 1e-6 };
const privacy = { mechanism: "distributed_gaussian", ...COST };
const PRIVATE_JOBS = [
	{ name: "count", technique: "query", data, query: { kind: "count", privacy: COST } },
	{
		name: "additive-model",
		technique: "federated_learning",
		data,
		model: { kind: "additive" },
		training: { rounds: 50 },
		privacy,
	},
];

function althing(program: string, { directory }: FleetNode, command: string): Promise<string> {
	return run(process.execPath, [program, "--data-dir", directory, ...command.split(" ")], directory);
}

/** An auditor who has upgraded must be able to verify the earlier build's report. */
async function verifyEarlierReport({ earlier, current }: Programs, node: FleetNode): Promise<void> {
	await althing(earlier, node, "compliance report --law gdpr --output report.html");
	await althing(earlier, node, "audit export --output log.bundle");
	await writeFile(join(node.directory, "policy.txt"), (await node.call("audit.policy", {})).policy);

	console.log(await althing(current, node, "compliance verify report.html log.bundle --policy policy.txt"));
}

/** Runs two nodes of each build. Throws on failure. */
export async function tryMixedFederation(programs: Programs): Promise<void> {
	const fleet = await Fleet.start(4, (index) => ({
		...STUDY_SETTINGS,
		organization: index < 2 ? `Earlier ${index + 1}` : `Upgraded ${index - 1}`,
		program: index < 2 ? programs.earlier : programs.current,
	}));
	try {
		const builds = { earlier: fleet.nodes.slice(0, 2), current: fleet.nodes.slice(2) };
		const [earlier, upgraded] = [fleet.node(0), fleet.node(2)];
		await fleet.found(STUDY_RULES);
		await addSlices(fleet, data.set);
		console.log(`$ althing peers\n${await althing(programs.current, upgraded, "peers")}\n`);

		await refuseNewestRevision(builds);
		await finishStudies(fleet, builds);
		for (const spec of PRIVATE_JOBS)
			for (const submitter of [earlier, upgraded]) await runEverywhere(fleet, submitter, spec);

		await verifyRecords(fleet, 2 * PRIVATE_JOBS.length);
		await verifyEarlierReport(programs, earlier);
		await Promise.all(fleet.nodes.map(stopBlameless));
	} finally {
		await fleet.end();
	}
}
