/**
 * Federated training among five organizations. Every system is measured externally, with the same clock and
 * /proc.
 */
import { AlthingError } from "#crypto/error.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import { MIN_ROUNDS_FOR_SCRIPT } from "#testnet/scenario.ts";
import { median } from "../../bench.ts";
import { cpuSecondsOf, launchedIn, type Memory, memoryOf } from "../../processes.ts";
import {
	checkTestnet,
	type FederatedJob,
	FLARE_POLL_SECONDS,
	type SharedJob,
	shareJob,
} from "../federatedJobs.ts";
import { CORES, roundLimit, SITES } from "../limits.ts";
import { ALTHING, type Figures, type Outcome, type Runner } from "../runner.ts";
import type { Program, Running } from "../sandbox.ts";
import { inTurns } from "../turns.ts";
import type { Comparison } from "./comparison.ts";

const [SMALL, LARGE] = ["digits-8x8", "mnist10k"];
/** With more rounds, the testnet kills nodes. */
const ROUNDS = MIN_ROUNDS_FOR_SCRIPT - 1;
const MEMORY_SAMPLE_MS = 1000;

export const federation: Comparison = {
	needs: ["flower", "flare"],
	async measure({ runner, machine, isShort }) {
		const small = await shareJob(SMALL, isShort ? 6 : ROUNDS, runner.folder);
		const large = await shareJob(LARGE, isShort ? 6 : ROUNDS, runner.folder);
		const { flare, simulator, flower } = peersOf(runner, small.job, large.job);
		const [ofLarge, ofSmall, ...ofFlare] = await inTurns(
			// The large job goes first and fills Node's compile cache, as pip has filled Python's.
			() => measureTestnet(runner, large),
			() => measureTestnet(runner, small),
			simulator,
			flare,
		);
		const peers = [...ofFlare, await flower()];
		const row = (work: string, unit: string, job: string, figure: string, limit: number) => {
			return {
				work,
				unit,
				figure: `${job} ${figure}`,
				ours: job === SMALL ? ofSmall : ofLarge,
				peers,
				limit,
			};
		};
		const smallRound = roundLimit(machine, SITES, small.job);
		const largeRound = roundLimit(machine, SITES, large.job);
		const first = (SITES * machine.startSeconds) / Math.min(CORES, SITES) + smallRound.seconds;
		return [
			row("five organizations, digits: command to first round", "s", SMALL, "first", first),
			row("a round of it", "s", SMALL, "round", smallRound.seconds),
			row("memory of all five, RSS", "MB", SMALL, "rssMB", SITES * machine.rssMB),
			row("memory of all five, PSS", "MB", SMALL, "pssMB", SITES * machine.pssMB),
			row("a round of 100,000 parameters", "s", LARGE, "round", largeRound.seconds),
			row("its CPU for each organization", "s", LARGE, "cpu", largeRound.cpuSeconds / SITES),
		];
	},
};

function measureTestnet(runner: Runner, { job, test }: SharedJob): Promise<Outcome> {
	const options = [`--nodes=${SITES}`, `--data=${job.name}`, `--rounds=${job.rounds}`, "--keep", "--json"];
	const program: Program = { command: [process.execPath, builtProgram("testnet.mjs"), ...options] };
	return runner.measure(job.name, ALTHING, program, async (running) => {
		const submitted = await running.next("job.submitted");
		const figures = await watchRounds(running, job);
		await checkTestnet(running.home, String(submitted.job), test);
		return figures;
	});
}

/** Each peer system starts once, and trains the jobs one after another. */
function peersOf(runner: Runner, small: FederatedJob, large: FederatedJob) {
	const measure = (system: string, peer: "flower" | "flare", jobs: FederatedJob[], options = {}) => {
		const program = runner.python(peer, `${peer}_deployment`, { sites: SITES, jobs, ...options });
		return () =>
			runner.measure("federation", system, program, async (running) => {
				const figures = {};
				for (const job of jobs) Object.assign(figures, await watchRounds(running, job));
				await running.next("result");
				return figures;
			});
	};
	return {
		flare: measure("FLARE", "flare", [small, large], { pollSeconds: FLARE_POLL_SECONDS.deployed }),
		simulator: measure("FLARE simulator", "flare", [small, large], {
			simulated: true,
			pollSeconds: FLARE_POLL_SECONDS.simulated,
		}),
		// Flower's rounds are long and each starts new processes, so additional rounds would not warm anything
		// up.
		flower: measure("Flower", "flower", [
			{ ...small, rounds: 2 },
			{ ...large, rounds: 1 },
		]),
	};
}

/**
 * Follows a job to its last round. Timing starts at the end of the first round or, for a single round, at its
 * start ("round 0").
 */
async function watchRounds(
	{ pid, next, startedMs }: Running,
	{ name, rounds }: FederatedJob,
): Promise<Figures> {
	const endOf = async (wanted: number): Promise<number> => {
		const { round, survivors } = await next("round");
		if (Array.isArray(survivors) && survivors.length < SITES)
			throw new AlthingError("bench.wrong_result", `a participant missed round ${round}`);
		return round === wanted ? (performance.now() - startedMs) / 1000 : endOf(wanted);
	};
	const from = Math.min(1, rounds - 1);
	const ends = [await endOf(from)];
	const cpuBefore = cpuSecondsOf(launchedIn(pid));
	const samples: Memory[] = [];
	const sample = () => samples.push(memoryOf(launchedIn(pid)));
	const sampling = setInterval(sample, MEMORY_SAMPLE_MS);
	try {
		for (let round = from + 1; round <= rounds; round++) ends.push(await endOf(round));
	} finally {
		clearInterval(sampling);
	}
	const cpuSeconds = cpuSecondsOf(launchedIn(pid)) - cpuBefore;
	sample();
	return {
		[`${name} first`]: ends[1 - from]!,
		[`${name} round`]: median(ends.slice(1).map((end, i) => end - ends[i]!)),
		[`${name} cpu`]: cpuSeconds / (rounds - from) / SITES,
		[`${name} rssMB`]: Math.max(...samples.map(({ rssMB }) => rssMB)),
		[`${name} pssMB`]: Math.max(...samples.map(({ pssMB }) => pssMB)),
	};
}
