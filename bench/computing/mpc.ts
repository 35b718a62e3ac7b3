/**
 * Measures secret-shared MPC, compared with MPyC if it is installed and with recorded results for MP-SPDZ.
 */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { FIELDS, type Field } from "../../crypto/mpc/fields/field.ts";
import { PseudorandomSharing } from "../../crypto/mpc/fields/pseudorandomSharing.ts";
import { agreeOnKeys, contributionTo } from "../../crypto/mpc/fields/setKeys.ts";
import { openersOf } from "../../crypto/mpc/fields/zeroSummands.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { CircuitBuilder } from "../../src/techniques/mpc/circuitBuilder.ts";
import { openedFrom } from "../../src/techniques/mpc/execution/openings.ts";
import { type Bench, type Cell, cpuMsOf, median } from "../bench.ts";
import { trainRegression } from "./mpcRegression.ts";
import { computeInOneProcess } from "./partiesInOneProcess.ts";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly parties: readonly number[];
	readonly products: readonly number[];
	readonly many: readonly number[];
	readonly "delay-ms": readonly number[];
	readonly python: string;
}

type Row = Readonly<Record<string, Cell>>;

/**
 * Reference measurements: CPU microseconds and bytes sent per multiplication and party. They are for 5
 * million products modulo a 128-bit prime, over TLS on one AMD EPYC machine, with
 * https://github.com/data61/MP-SPDZ as of 2026-06-03.
 */
const MP_SPDZ: readonly { readonly parties: number; readonly engine: string; readonly figures: Row }[] = [
	{ parties: 3, engine: "MP-SPDZ shamir, unchecked", figures: { "CPU us": 0.45, bytes: 16 } },
	{ parties: 5, engine: "MP-SPDZ shamir, unchecked", figures: { "CPU us": 0.82, bytes: 32 } },
	{ parties: 10, engine: "MP-SPDZ shamir, unchecked", figures: { "CPU us": 1.7, bytes: 80 } },
	{ parties: 3, engine: "MP-SPDZ malicious-shamir, checked", figures: { "CPU us": 4.3, bytes: 184 } },
];

const run = promisify(execFile);
const field = FIELDS.p127;

export const mpc: Bench<Options> = {
	name: "mpc",
	summary: "MPC multiplications and basic operations",
	options: {
		parties: { description: "number of parties", default: [2, 3, 5, 10] },
		products: { description: "multiplications per batch", default: [100_000] },
		many: {
			description: "parties of the single operations and of one more session; 0: none",
			default: [100],
		},
		"delay-ms": { description: "one-way latency while training a regression", default: [40] },
		python: { description: "interpreter that may have MPyC", default: "python3" },
	},
	libraries: [],
	notes: [
		"Elements are modulo 2^127 - 1; fewer than half of the parties may be corrupt. All parties run in one process: CPU is that of all, divided by them.",
		"Unchecked: masks, products, messages and their opening. Checked: a whole session, from the exchange of keys over the sharing of both factors to the sum of all products, in which every wrong share or product is found.",
		"Two parties generate products with homomorphic encryption, which is secure against semi-honest parties only. Library start-up is excluded.",
		"The MP-SPDZ results are from a separate run on the same type of machine; see bench/computing/mpc.ts.",
		"The regression is the logistic_regression program with all checks enabled. The steps before the data is secret-shared do not depend on any records.",
		"Single operations are on vectors of 1,000 elements: the dealer's sharing, and a receiver's opening with the check that all shares fit.",
	],
	async run({ parties, products: [products = 100_000], many, "delay-ms": delaysMs, python }) {
		const rows: Row[] = [];
		for (const count of parties) {
			if (count === 2) {
				rows.push({ parties: 2, engine: "Althing, encrypted", ...(await multiplySession(2, products)) });
				continue;
			}
			rows.push({ parties: count, engine: "Althing, unchecked", ...multiplyUnchecked(count, products) });
			rows.push({ parties: count, engine: "Althing, checked", ...(await multiplySession(count, products)) });
			rows.push({ parties: count, ...(await multiplyInPython(count, products, python)) });
			for (const { parties: measured, engine, figures } of MP_SPDZ)
				if (measured === count) rows.push({ parties: count, engine, ...figures });
		}
		const regressions: Row[] = [];
		for (const delayMs of delaysMs) regressions.push(await trainRegression(delayMs));
		const counts = many.filter((count) => count > 0);
		return [
			{ title: "one multiplication, for each party", rows },
			{ title: "logistic regression: 1,024 records, 32 coefficients, 16 steps", rows: regressions },
			{ title: "single operations on 1,000 elements, milliseconds", rows: counts.map(singleOperations) },
			{ title: "one session: a sum and 100 products", rows: await Promise.all(counts.map(oneSession)) },
		];
	},
};

/** Measures bare multiplication of shares, without any checks. */
function multiplyUnchecked(parties: number, products: number): Row {
	const threshold = Math.floor((parties - 1) / 2);
	const seeds = Array.from({ length: parties }, () => randomBytes(32));
	const sharings = seeds.map((seed, party) => {
		const own = { parties, threshold, party };
		const received = seeds.map((other, from) => contributionTo(party, { ...own, party: from }, other));
		return new PseudorandomSharing(field, own, agreeOnKeys(own, seed, received, new Uint8Array()).keys, seed);
	});
	const [x, y] = [0, 1].map(() => field.share(field.random(products), threshold, parties));
	let bytes = 0;
	const multiply = () => {
		const masks = sharings.map((sharing) => sharing.random(products));
		const sent = sharings.slice(0, openersOf({ threshold })).map((sharing, party) => {
			const product = field.multiply(x?.[party] as BigUint64Array, y?.[party] as BigUint64Array);
			field.addScaled(product, masks[party] as BigUint64Array, 1n);
			return field.encode(sharing.summands(product));
		});
		bytes = (sent[0]?.length ?? 0) * (parties - 1);
		for (const mask of masks) {
			const opened = new BigUint64Array(mask.length);
			for (const message of sent) field.addScaled(opened, field.decode(message, products), 1n);
			field.subtract(opened, mask);
		}
	};
	multiply();
	const times = Array.from({ length: 5 }, () => cpuMsOf(multiply));
	return { "CPU us": (median(times) * 1000) / parties / products, bytes: bytes / products, rounds: 1 };
}

async function multiplySession(parties: number, products: number): Promise<Row> {
	const circuit = new CircuitBuilder("p127", parties);
	const [x, y] = [circuit.input(0, "x", products), circuit.input(1, "y", products)];
	circuit.output("sum", circuit.sums(circuit.multiply(x, y)));
	const numbers = Float64Array.from({ length: products }, (_, i) => i);
	const { prepared, cost } = await computeInOneProcess(circuit.build(), [{ x: numbers }, { y: numbers }]);
	return {
		"CPU us": ((prepared.cpuSeconds + cost.cpuSeconds) * 1e6) / parties / products,
		bytes: (prepared.bytes + cost.bytes) / products,
		rounds: prepared.rounds + cost.rounds,
	};
}

/** Measures MPyC. A missing Python is treated like a missing MPyC, but a failing script is an error. */
async function multiplyInPython(parties: number, products: number, python: string): Promise<Row> {
	const script = fileURLToPath(new URL("mpc.py", import.meta.url));
	let report: { readonly version?: string; readonly seconds?: number } = {};
	try {
		const { stdout } = await run(python, [script, String(products), `-M${parties}`, "--no-log"]);
		report = JSON.parse(stdout);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
	}
	if (report.seconds === undefined) return { engine: "MPyC: not installed here" };
	return {
		engine: `MPyC ${report.version}, unchecked`,
		"CPU us": (report.seconds * 1e6) / products,
		rounds: 1,
	};
}

function singleOperations(parties: number): Row {
	const threshold = Math.floor((parties - 1) / 2);
	const measured = (of: Field): Row => {
		const secrets = of.random(1000);
		let shares = of.share(secrets, threshold, parties);
		const times = Array.from({ length: 5 }, () => [
			cpuMsOf(() => {
				shares = of.share(secrets, threshold, parties);
			}),
			cpuMsOf(() => openedFrom(of, shares, threshold)),
		]);
		const [share, open] = [0, 1].map((i) => median(times.map((time) => time[i] as number)));
		return { [`share, ${of.name}`]: share as number, [`check and open, ${of.name}`]: open as number };
	};
	return { parties, ...measured(FIELDS.p61), ...measured(FIELDS.p127) };
}

async function oneSession(parties: number): Promise<Row> {
	const circuit = new CircuitBuilder("p61", parties);
	const inputs = Array.from({ length: parties }, (_, party) => circuit.input(party, "numbers", 100));
	const total = circuit.combine(inputs.map((vector) => [vector, 1n]));
	circuit.output("total", total);
	circuit.output("squares", circuit.multiply(total, total));
	const numbers = Float64Array.from({ length: 100 }, (_, i) => i);
	const { prepared, cost } = await computeInOneProcess(
		circuit.build(),
		inputs.map(() => ({ numbers })),
	);
	return {
		parties,
		"CPU seconds a party": (prepared.cpuSeconds + cost.cpuSeconds) / parties,
		"KB a party": (prepared.bytes + cost.bytes) / 1000,
		rounds: prepared.rounds + cost.rounds,
	};
}
