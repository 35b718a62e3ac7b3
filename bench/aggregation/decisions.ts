/**
 * Explores the BFT consensus protocol: exhaustively for small sizes, and with random runs beyond them. Also
 * measures its traffic.
 */
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { Contest } from "../../testnet/simulate/decisions/contest.ts";
import {
	allSessions,
	exploreSeeds,
	isAdmitted,
	type SeedSetting,
	UNSAFE_REVEALS,
} from "../../testnet/simulate/decisions/earlySeeds.ts";
import { decideInPairs } from "../../testnet/simulate/decisions/encounters.ts";
import { exploreOrders } from "../../testnet/simulate/decisions/messageOrders.ts";
import {
	Endings,
	fromStatements,
	fromStates,
	randomSituation,
} from "../../testnet/simulate/decisions/situations.ts";
import { exploreByIteration, exploreStatements } from "../../testnet/simulate/decisions/statementSets.ts";
import { type Bench, median, type Table } from "../bench.ts";

type Row = Table["rows"][number];

const endingsRow = ({ runs, undecided, late, iterations }: Endings): Row => ({
	"continued in calm": runs,
	undecided,
	"later than faulty + 2": late,
	"iterations: runs": Array.from(iterations, (count = 0, needed) => `${needed}: ${count}`).join(", "),
});

function rules(): Table[] {
	const all = [
		[3, 0, 2],
		[4, 0, 2],
		[4, 1, 2],
		[5, 1, 2],
		[3, 1, 2],
		[6, 2, 2],
	].map(([members = 0, corrupt = 0, iterations = 0]) => {
		const found = exploreStatements({ members, corrupt, iterations });
		const sorted = exploreByIteration({ members, corrupt, iterations });
		const isSame = found.certificates.symmetricDifference(sorted.certificates).size === 0;
		return {
			members,
			corrupt,
			iterations,
			"sets of statements": found.states,
			"sets of certificates": found.certificates.size,
			"the same sorted by iteration": isSame ? "yes" : "NO",
			contradictions: found.violation ?? "none",
		};
	});
	const sorted = [
		[4, 1, 6],
		[7, 2, 6],
		[9, 3, 5],
		[10, 3, 5],
		[13, 4, 4],
	].map(([members = 0, corrupt = 0, iterations = 0]) => {
		const { states, certificates, violation } = exploreByIteration({ members, corrupt, iterations });
		return {
			members,
			corrupt,
			iterations,
			"ways to sign": states,
			"sets of certificates": certificates.size,
			contradictions: violation ?? "none",
		};
	});
	const journals = [
		[3, 0, 1],
		[4, 1, 1],
		[4, 0, 5],
	].map(([members = 0, corrupt = 0, each = 1]) => {
		const endings = new Endings();
		let turn = 0;
		exploreStatements({ members, corrupt, iterations: 2 }, (signed) => {
			if (turn++ % each !== 0) return;
			const contest = fromStatements({ members, corrupt, turn }, signed);
			endings.add(contest, contest.calm());
		});
		return { members, corrupt, lost: corrupt === 0 ? 1 : 0, ...endingsRow(endings) };
	});
	return [
		{ title: "every set of signed statements that can come about", rows: all },
		{ title: "the same sorted by iteration", rows: sorted },
		{ title: "all restart from such a set with their journals only", rows: journals },
	];
}

function seeds(): Table[] {
	const sessions = [4, 5, 6, 7].flatMap(allSessions);
	const admitted = sessions.filter(isAdmitted);
	const hasRoom = ({ members, corrupt }: SeedSetting) => members >= 3 * corrupt;
	const small = sessions.filter((one) => hasRoom(one) && !isAdmitted(one));
	const variants: Record<string, readonly SeedSetting[]> = {
		"as in the product": admitted,
		...Object.fromEntries(
			Object.entries(UNSAFE_REVEALS).map(([name, reveals]) => [
				`seed with ${name}`,
				admitted.map((one) => ({ ...one, reveals })),
			]),
		),
		"session smaller than q": small,
		"the same, but outsiders do not vote for it": small.map((one) => ({ ...one, outsidersVote: false })),
		"n < 3f, all in the session": sessions.filter((one) => !hasRoom(one) && one.inSession === one.members),
	};
	const rows = Object.entries(variants).map(([variant, settings]) => {
		const all = settings.map((setting) => ({ ...setting, ...exploreSeeds(setting) }));
		const broken = all.filter(({ violation }) => violation !== undefined);
		const first = broken.find(({ corrupt }) => corrupt > 0);
		return {
			variant,
			settings: all.length,
			"ways to sign": all.reduce((sum, { states }) => sum + states, 0),
			"opens early in": all.filter(({ opensEarly }) => opensEarly).length,
			"unsafe in": broken.length,
			example: first
				? `n ${first.members}, f ${first.corrupt}, session of ${first.inSession}: ${first.violation}`
				: "none",
		};
	});
	return [{ title: "fast sessions of 4 to 7 members: can a sum open and another be decided?", rows }];
}

function orders(worlds: number): Table[] {
	const rows = [
		{ members: 3, corrupt: 0, iterations: 1, restarts: true },
		{ members: 3, corrupt: 0, iterations: 2, restarts: true },
		{ members: 4, corrupt: 1, iterations: 1, restarts: true },
		{ members: 4, corrupt: 1, iterations: 2, restarts: false },
		{ members: 5, corrupt: 1, iterations: 1, restarts: false },
	].map((setting) => {
		const endings = new Endings();
		let turn = 0;
		const visit: Parameters<typeof exploreOrders>[2] = (states) => {
			const contest = fromStates({ ...setting, turn: turn++ }, states);
			endings.add(contest, contest.calm());
		};
		const found = exploreOrders(setting, worlds, visit, 499);
		return {
			...setting,
			restarts: setting.restarts ? "yes" : "no",
			worlds: `${found.worlds}${found.complete ? " (all)" : " (cut off)"}`,
			"with a decision": found.decided,
			contradictions: found.violation ?? "none",
			...endingsRow(endings),
		};
	});
	return [{ title: "every order of messages, timers and restarts", rows }];
}

function runs(count: number): Table[] {
	const endings = new Endings();
	let [steps, early] = [0, 0];
	for (let seed = 1; seed <= count; seed++) {
		const { contest, steps: taken } = randomSituation(seed);
		steps += taken;
		if (contest.decided !== undefined) early++;
		endings.add(contest, contest.calm());
	}
	const rows = [
		{ electorate: "3 to 13 members", steps, "decided before the calm": early, ...endingsRow(endings) },
	];
	return [{ title: "random runs under an adversary", rows }];
}

function delays(): Table[] {
	const pairs = [
		[4, 0, 12],
		[5, 1, 12],
		[7, 2, 12],
		[7, 2, 1],
		[16, 3, 12],
	].map(([members = 0, corrupt = 0, hours = 0]) => {
		const all = Array.from({ length: 50 }, (_, seed) => decideInPairs(members, corrupt, seed + 1, hours));
		const days = all.map((one) => one.days);
		return {
			members,
			"silent leaders first": corrupt,
			"first patience, hours": hours,
			undecided: all.filter(({ decided }) => !decided).length,
			"median days": median(days),
			"most days": Math.max(...days),
			"most iterations": Math.max(...all.map(({ iterations }) => iterations)),
		};
	});
	const slow = [
		[5, 1],
		[7, 2],
		[10, 3],
	].map(([members = 0, corruption = 0]) => {
		const endings = Array.from({ length: 100 }, (_, seed) => {
			const corrupt = Array.from({ length: corruption }, (_, i) => (seed + i) % members);
			const contest = new Contest({ members, corruption, corrupt, seed });
			return contest.calm({ delayMs: 60_000, patienceMs: 2000, limitMs: 1e9, tickMs: 1000 });
		});
		return {
			members,
			corrupt: corruption,
			undecided: endings.filter(({ decided }) => !decided).length,
			"median iterations": median(endings.map(({ iterations }) => iterations)),
			"most iterations": Math.max(...endings.map(({ iterations }) => iterations)),
		};
	});
	return [
		{ title: "members that meet in pairs, an hour each", rows: pairs },
		{ title: "messages take up to 60 s, first patience 2 s", rows: slow },
	];
}

function size(): Table[] {
	const rows = [
		[16, 3, 0],
		[256, 51, 0],
		[256, 51, 2],
		[1024, 204, 0],
	].map(([members = 0, corruption = 0, silent = 0]) => {
		const corrupt = Array.from({ length: silent }, (_, place) => place);
		const contest = new Contest({ members, corruption, corrupt });
		let largest = 0;
		contest.onMessage = (message) => {
			largest = Math.max(largest, encodeCanonical(message as never).length);
		};
		const { decided } = contest.calm({ patienceMs: 20_000, mischief: false });
		return {
			members,
			"silent leaders": silent,
			decided: decided ? "yes" : "NO",
			"messages a member": contest.sent.messages / members,
			"signatures a member": contest.sent.signatures / members,
			"largest message, bytes": largest,
		};
	});
	return [{ title: "Traffic until all members know the decision", rows }];
}

const PARTS = ["rules", "seeds", "orders", "runs", "delays", "size"] as const;

export const decisions: Bench<{
	readonly part: string;
	readonly runs: readonly number[];
	readonly worlds: readonly number[];
}> = {
	name: "decisions",
	summary: "state exploration and traffic of BFT consensus",
	options: {
		part: { description: `one of ${PARTS.join(", ")}, or all`, default: "all", choices: [...PARTS, "all"] },
		runs: { description: "random runs", default: [10_000] },
		worlds: { description: "maximum number of worlds per setting in the orders part", default: [2_500_000] },
	},
	libraries: [],
	notes: [
		"Corrupt members see everything, sign everything and equivocate, even after the network stabilizes.",
		"An example lists the certificates of each iteration: a is the fast sum notarized, b another value, s a skip, and ! a decision.",
		"Once the network is stable, messages arrive within 0.1 s. A run may take one iteration more than it has faulty members, plus one that was already disrupted.",
	],
	run: async ({ part, runs: [count = 0], worlds: [limit = 0] }) => {
		const tables = { rules, seeds, orders: () => orders(limit), runs: () => runs(count), delays, size };
		return PARTS.filter((name) => part === "all" || part === name).flatMap((name) => tables[name]());
	},
};
