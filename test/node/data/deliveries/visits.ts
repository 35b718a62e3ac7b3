/** Synthetic visits. Each number stands for one distinct row. */
import { hash } from "node:crypto";

const measure = { kind: "number", bounds: [0, 1000] };
export const PLAIN = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "unit", columns: { x: measure, y: measure } },
};
export const VISITS = { ...PLAIN, ignore: ["id"] };

export function numbers(first: number, count = 100): number[] {
	return Array.from({ length: count }, (_, i) => first + i);
}

export function visits(rows: readonly number[], personOf = (row: number) => row): string {
	const lines = rows.map((row) => {
		const bytes = hash("sha256", String(row), "buffer");
		const [x, y] = [0, 2].map((at) => bytes.readUInt16LE(at) / 100);
		return `p${personOf(row)},${x},${y},${row % 2 === 0 ? "no" : "yes"}\n`;
	});
	return `id,x,y,ill\n${lines.join("")}`;
}
