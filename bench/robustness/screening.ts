/** Measures the overhead of input validation in secure aggregation, with real sessions in one process. */
import { signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { ValidationRules } from "../../protocols/aggregation/configuration/validationRules.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { minSafeSurvivors } from "../../src/techniques/training/selection/cohort.ts";
import { encodeSumMessage } from "../aggregation/secaggSetting.ts";
import { sumInOneProcess } from "../aggregation/sumInOneProcess.ts";
import type { Bench, Table } from "../bench.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly participants: readonly number[];
	readonly parameters: readonly number[];
}

/** The number of members assumed corrupt: about a fifth of the cohort. */
const attackersOf = (members: number) => Math.max(1, Math.floor((members - 2) / 5));

export const screening: Bench<Options> = {
	name: "screening",
	summary: "CPU and traffic that input validation adds to secure aggregation",
	options: {
		participants: { description: "cohort sizes, 5 to 101", default: [10, 25, 50] },
		parameters: { description: "coordinates of the vector", default: [10_000, 100_000] },
	},
	libraries: [],
	notes: [
		"Every session is a real one; all of a cohort share one thread and virtual time.",
		"CPU is the whole process's, divided by the cohort: a participant's share, the coordinator's included in the mean.",
		"Bytes are those of encoded messages and of vectors beside them, without transport.",
	],
	async run({ participants, parameters }) {
		const rows: Table["rows"][number][] = [];
		for (const members of participants) {
			for (const length of parameters) {
				const bound = { coordinates: length, normBound: 100 * Math.sqrt(length) };
				const modes: readonly (readonly [string, ValidationRules | undefined])[] = [
					["plain", undefined],
					["norm_bound", bound],
				];
				for (const [mode, rules] of modes)
					rows.push({ participants: members, parameters: length, mode, ...measure(members, length, rules) });
			}
		}
		return [{ title: "one aggregation", rows }];
	},
};

function measure(members: number, length: number, rules: ValidationRules | undefined) {
	const keys = Array.from({ length: members }, () => signingKeyFromSeed(randomBytes(32))).sort((a, b) =>
		a.peer < b.peer ? -1 : 1,
	);
	const peers = keys.map(({ peer }) => peer);
	const sent = new Map<PeerId, number>(peers.map((peer) => [peer, 0]));
	let largest = 0;
	const values = Uint32Array.from({ length }, (_, i) => (i * 2654435761) % 100);
	const before = process.cpuUsage();
	const released = sumInOneProcess({
		keys,
		corruption: attackersOf(members),
		rules: {
			round: 0,
			minimumSurvivors: minSafeSurvivors(attackersOf(members)),
			length,
			modulusBits: 32,
			cohort: { graph: "complete" },
			screening: rules,
		},
		input: () => values,
		watch: (simulation) =>
			simulation.intercept(({ from, message, blob }) => {
				const size = encodeSumMessage(message).length;
				largest = Math.max(largest, size);
				sent.set(from, (sent.get(from) ?? 0) + size + (blob?.length ?? 0));
				return undefined;
			}),
	});
	const { user, system } = process.cpuUsage(before);
	if (released.includes(undefined)) throw new Error(`not all of ${members} members have the sum`);
	const others = peers.slice(0, -1).map((peer) => sent.get(peer) ?? 0);
	return {
		cpuMsPerParticipant: (user + system) / 1000 / members,
		sentKiBPerParticipant: others.reduce((a, b) => a + b, 0) / others.length / 1024,
		coordinatorSentMiB: (sent.get(peers.at(-1) as PeerId) ?? 0) / 2 ** 20,
		largestMessageKiB: largest / 1024,
	};
}
