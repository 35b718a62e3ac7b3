import { expect, it } from "vitest";
import { overView, together } from "#src/techniques/study/contract/composition.ts";
import { exactCox } from "#src/techniques/study/survival/cox.ts";
import { runExact } from "./harness.ts";
import { gbsg2 } from "./survival/tables.ts";

const { setting, tables } = gbsg2();
const cox = exactCox({ kind: "cox", formula: "Surv(time, cens) ~ age + horTh" }, setting);
const inUnitsOf = (years: number) =>
	overView(cox.steps(), (table) => ({
		...table,
		values: (name) => table.values(name).map((value) => (name === "age" ? value / years : value)),
	}));

it.each([undefined, 100])("fits two views in shared sums, in blocks of %s", (blockUnits) => {
	const sums = { alone: 0, together: 0 };
	const alone = runExact(cox, tables, { onSum: () => sums.alone++ });
	const both = { ...cox, maxLength: 2 * cox.maxLength, steps: () => together([1, 10].map(inUnitsOf)) };
	const fits = runExact(both, tables, { blockUnits, onSum: () => sums.together++ });

	const { estimate } = alone.coefficients[0]!;
	expect(fits.map(({ coefficients }) => coefficients[0]!.estimate)).toEqual([
		expect.closeTo(estimate!, 8),
		expect.closeTo(10 * estimate!, 8),
	]);
	expect(sums.together).toBeLessThan(1.5 * sums.alone);
});

it("passes on the refusal of one computation", () => {
	const steps = () => together([1, Number.NaN].map(inUnitsOf));
	expect(() => runExact({ ...cox, maxLength: 2 * cox.maxLength, steps }, tables)).toThrow(/Fewer than 10/);
});
