import { expect, it } from "vitest";
import { hasCappedMetrics, hasNeutralGaps } from "#src/jobs/stored/trainings.ts";

it.each([
	{ version: "0.4.0", tag: {}, mechanism: "none", isCapped: true },
	{ version: "0.5.0", tag: {}, mechanism: "none", isCapped: true },
	{ version: "0.5.0", tag: { edition: 5 }, mechanism: "none", isCapped: false },
	{ version: "0.5.0", tag: { edition: 5 }, mechanism: "distributed_gaussian", isCapped: true },
	{ version: "0.6.0", tag: {}, mechanism: "none", isCapped: false },
	{ version: undefined, tag: {}, mechanism: "none", isCapped: false },
])(
	"finds capped metrics in $version with $tag and $mechanism: $isCapped",
	({ version, tag, mechanism, isCapped }) => {
		expect(hasCappedMetrics({ ...tag, privacy: { mechanism } }, version)).toBe(isCapped);
	},
);

it.each([
	{ version: "0.4.0", edition: undefined, neutralGaps: undefined, isNeutral: false },
	{ version: "0.4.0", edition: undefined, neutralGaps: true, isNeutral: true },
	{ version: "0.5.0", edition: 5, neutralGaps: undefined, isNeutral: false },
	{ version: "0.5.0", edition: 5, neutralGaps: true, isNeutral: true },
	{ version: "0.6.0", edition: undefined, neutralGaps: undefined, isNeutral: true },
	{ version: undefined, edition: undefined, neutralGaps: undefined, isNeutral: true },
])("finds neutral gaps in version $version with the key $neutralGaps: $isNeutral", (stored) => {
	const { version, edition, neutralGaps, isNeutral } = stored;
	const spec = {
		edition,
		model: { kind: "additive", neutralGaps },
		privacy: { mechanism: "distributed_gaussian" },
	};
	expect(hasNeutralGaps(spec, version)).toBe(isNeutral);
});
