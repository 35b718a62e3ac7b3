/** Runs the full adversary sweep (test/adversary), or the part that the options select. */
import { AlthingError } from "../../crypto/error.ts";
import { describeFinding, playCase, sweep } from "../../test/adversary/harness/sweep.ts";
import { loadTarget, TARGET_NAMES } from "../../test/adversary/harness/targets.ts";
import { type Bench, cpuSeconds, type Table } from "../bench.ts";

type Numbers = readonly number[];
type Options = {
	targets: string;
	sample: Numbers;
	pairs: Numbers;
	seed: Numbers;
	shard: Numbers;
	minutes: Numbers;
	match: string;
	case: string;
};

export const adversary: Bench<Options> = {
	name: "adversary",
	summary: "protocol invariants when each role misbehaves at each message",
	options: {
		targets: { description: `comma-separated names: ${TARGET_NAMES.join(", ")}`, default: "all" },
		sample: { description: "single deviations to run for each target; 0 runs all", default: [0] },
		pairs: { description: "further runs for each target that combine two deviations", default: [0] },
		seed: { description: "seed of the order, the sample and the pairs", default: [1] },
		shard: { description: "runs one part: 2,4 is the second of four", default: [1, 1] },
		minutes: { description: "CPU minutes for each target; 0 sets no limit", default: [0] },
		match: { description: "runs only the cases whose names match this regular expression", default: "" },
		case: { description: "runs one case of one target, as a finding names it", default: "" },
	},
	libraries: ["zod"],
	notes: [
		"Messages and fields: those that cheaters sent. Deviations: those that the protocol's decoder accepts.",
		"Runs include one without deviations for each scenario and coalition. In an idle run the deviation found no message to act on.",
		"Findings go to standard error with the command that reproduces each, and set the exit code to 1.",
	],
	async run(options) {
		const names = options.targets === "all" ? TARGET_NAMES : options.targets.split(",");
		const unknown = names.find((name) => !TARGET_NAMES.includes(name));
		if (unknown !== undefined)
			throw badOption(`There is no target "${unknown}"; there are ${TARGET_NAMES.join(", ")}.`);
		if (options.case === "") return await sweepAll(names, options);
		if (names.length !== 1) throw badOption("--case needs one target: name it with --targets.");
		return await reproduce(names[0] as string, options.case);
	},
};

async function sweepAll(names: readonly string[], options: Options): Promise<Table[]> {
	const [index = 0, count = 0] = options.shard;
	if (!Number.isInteger(index) || !Number.isInteger(count) || index < 1 || index > count)
		throw badOption("--shard takes a part and the number of parts, such as 2,4.");
	const limitSeconds = 60 * (options.minutes[0] || Number.POSITIVE_INFINITY);
	const rows = [];
	const unsent = [];
	for (const name of names) {
		const target = await loadTarget(name);
		const before = process.cpuUsage();
		const [report, seconds] = cpuSeconds(() =>
			sweep(target, {
				sample: options.sample[0] || undefined,
				pairs: options.pairs[0],
				seed: options.seed[0],
				match: new RegExp(options.match),
				shard: { index, count },
				isOutOfTime: () => {
					const { user, system } = process.cpuUsage(before);
					return (user + system) / 1e6 > limitSeconds;
				},
				onFinding: (finding) => fail(describeFinding(name, finding)),
			}),
		);
		for (const gap of report.gaps) fail(`${name}: ${gap}`);
		rows.push({
			protocol: name,
			messages: report.kinds.size,
			fields: report.fields.size,
			deviations: report.cases.length,
			runs: report.runs,
			idle: report.idleRuns,
			findings: report.findings.length,
			"CPU s": seconds,
		});
		const outermost = report.unsentFields.filter(
			(field, _, all) => !all.includes(field.replace(/(\.[^.[]+|\[\])$/, "")),
		);
		const excused = Object.keys(target.unsent ?? {}).filter((kind) => !report.kinds.has(kind));
		unsent.push(
			...[...excused, ...outermost].map((field) => ({ protocol: name, "message or field": field })),
		);
	}
	return [
		{ title: "Adversary sweep", rows },
		{ title: "Declared in a schema and sent by no cheater", rows: unsent },
	];
}

async function reproduce(name: string, caseName: string): Promise<Table[]> {
	const { violations, run, adversary, case: played } = playCase(await loadTarget(name), caseName);
	for (const { invariant, detail } of violations) fail(`${invariant}: ${detail}`);
	if (!adversary.hasActed) fail("The deviation found no message to act on. Check the name of the case.");
	const rows = run.members.map((peer, index) => ({
		member: index,
		state: played.cheaters.includes(index) ? "cheats" : run.outcome(index).state,
		reported: [
			...new Set(
				run.simulation.faults(peer).map((fault) => `${run.members.indexOf(fault.peer)} ${fault.code}`),
			),
		].join(", "),
	}));
	return [{ title: `After ${Math.round(run.simulation.nowMs)} ms of virtual time`, rows }];
}

function fail(line: string): void {
	console.error(line);
	process.exitCode = 1;
}

function badOption(message: string): AlthingError {
	return new AlthingError("bench.bad_option", message);
}
