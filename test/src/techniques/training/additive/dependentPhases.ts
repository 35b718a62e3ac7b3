/** Compares each row's vector after other rows with its vector from a new function, which finds a cache too. */
import { additiveWriter, rowAt } from "../exactSums.ts";
import { batchOf, drawsOf, fitted, jobOf, numbers } from "./fitting.ts";

const COLUMNS = [
	...numbers(2, [-9, 9], { missing: 0 }),
	{ name: "clinic", kind: "number", bounds: [0, 1000], missing: 0, codes: true },
];
const COMPARED_ROWS = 40;

/** Fits a model, and returns its phases and those in which some row's vector depends on earlier rows. */
export function dependentPhases(label: { readonly kind: string }) {
	const job = jobOf(COLUMNS, label, { model: { kind: "additive", cells: 512 }, training: { rounds: 50 } });
	const { uniform, normal } = drawsOf(1);
	const rows = Array.from({ length: 300 }, () => {
		const [a, b, clinic] = [normal(), normal(), Math.floor(9 * uniform())];
		const score = a * b + (clinic % 2);
		const codes = [a, b, clinic].map((code) => (uniform() < 0.1 ? Number.NaN : code));
		return [...codes, label.kind === "class" ? Number(score > 0.5) : score];
	});
	const batch = batchOf(job, rows);
	const { states } = fitted(job, batch, { sigma: 0.1 });

	const dependent = states.filter((state, round) => {
		const { write, length } = additiveWriter(job, state, round);
		return rows.slice(0, COMPARED_ROWS).some((_, row) => {
			const [among, alone] = [new Float64Array(length), new Float64Array(length)];
			write(rowAt(batch, row), among);
			additiveWriter(job, state, round).write(rowAt(batch, row), alone);
			return among.some((value, at) => !Object.is(value, alone[at]));
		});
	});
	return { phases: states.map(({ phase }) => phase), dependent: dependent.map(({ phase }) => phase) };
}
