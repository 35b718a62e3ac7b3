/** Members upgrade weeks apart, so each build must be able to start the common jobs, and to join the other's. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Fleet, type FleetNode } from "../../test/daemon/fleet.ts";
import { addSlices, EXACT_RESULTS, STUDY, stopBlameless } from "../../test/daemon/rollingUpgrade.ts";
import { run } from "../containers/programs.ts";
import { runEverywhere, verifyRecords } from "./fleetChecks.ts";

/** The `althing.mjs` of each build. */
export interface Programs {
	readonly earlier: string;
	readonly current: string;
}

const { data } = STUDY;
const COST = { epsilon: 1, delta: 1e-6 };
const privacy = { mechanism: "distributed_gaussian", ...COST };
const analyses = [...STUDY.analyses, { kind: "glm", family: "binomial", formula: "outcome ~ arm + age" }];
const PRIVATE_JOBS = [
	{ name: "count", technique: "query", data, query: { kind: "count", privacy: COST } },
	{ ...STUDY, name: "private-study", analyses, privacy },
	{
		name: "additive-model",
		technique: "federated_learning",
		data,
		model: { kind: "additive" },
		training: { rounds: 50 },
		privacy,
	},
];
const EXACT_STUDY = { ...STUDY, name: "exact-study" };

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

/** Runs three nodes, of which one has the earlier build. Throws on failure. */
export async function tryMixedFederation(programs: Programs): Promise<void> {
	const fleet = await Fleet.start(3, (index) =>
		index === 0
			? { organization: "Earlier", program: programs.earlier }
			: { organization: `Upgraded ${index}`, program: programs.current },
	);
	try {
		const [earlier, upgraded] = [fleet.node(0), fleet.node(1)];
		await fleet.found(EXACT_RESULTS);
		await addSlices(fleet, data.set);
		console.log(`$ althing peers\n${await althing(programs.current, upgraded, "peers")}\n`);

		for (const spec of [EXACT_STUDY, ...PRIVATE_JOBS])
			for (const submitter of [earlier, upgraded]) await runEverywhere(fleet, submitter, spec);

		await verifyRecords(fleet, 2 * PRIVATE_JOBS.length);
		await verifyEarlierReport(programs, earlier);
		await Promise.all(fleet.nodes.map(stopBlameless));
	} finally {
		await fleet.end();
	}
}
