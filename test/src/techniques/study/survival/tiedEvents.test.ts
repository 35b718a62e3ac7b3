import { expect, test } from "vitest";
import { forTiedEvents } from "#src/techniques/study/survival/tiedEvents.ts";

function sumOver(d: number, term: (k: number) => number) {
	let [sum, calls] = [0, 0];
	forTiedEvents(d, (k, count) => {
		sum += count * term(k);
		calls++;
	});
	return { sum, calls };
}

test.each([0, 1, 64, 65, 85, 86, 128, 1000, 65_537])("a sum over %i tied events has every term", (d) => {
	for (const term of [() => 1 / d, (k: number) => 1 / (d - k), (k: number) => (d - k) ** -2]) {
		const direct = Array.from({ length: d }, (_, k) => term(k)).reduce((sum, one) => sum + one, 0);
		expect(sumOver(d, term).sum).toBeCloseTo(direct, 12);
	}
});

test("ten billion tied events take a few hundred steps", () => {
	const { sum, calls } = sumOver(1e10, (k) => Math.log(1 - k / 1e10));
	const stirling = Math.log(2 * Math.PI * 1e10) / 2 - 1e10;
	expect(sum / stirling).toBeCloseTo(1, 13);
	expect(calls).toBeLessThan(700);
});
