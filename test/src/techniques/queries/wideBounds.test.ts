import { expect, it } from "vitest";
import { withCaveats } from "#src/techniques/queries/caveats.ts";
import { gaussianLaw } from "#src/techniques/queries/estimate.ts";
import { varianceAnswer } from "#src/techniques/queries/moments.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { schemaOf } from "#test/node/data/files/tables.ts";

it.each([
	[128, 4, ["query.wide_bounds"]],
	[128, 0.01, undefined],
	[25, 40, undefined],
])("a variance of 100 within ±%d and with noise %d warns of %j", (half, sigma, codes) => {
	const bounds: [number, number] = [-half, half];
	const query = parseQuerySpec({ kind: "variance", column: "x", bounds, privacy: { epsilon: 1 } });
	const answer = varianceAnswer({ bounds }, gaussianLaw(sigma, 0), [3000, 0, (3000 * 100) / half ** 2]);
	const { warnings } = withCaveats(answer, query, schemaOf({ x: { kind: "number", bounds } }));
	expect(warnings?.map(({ code }) => code)).toEqual(codes);
});
