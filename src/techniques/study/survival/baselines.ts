/** What a Cox model needs from its baseline hazards, and each organization's own. commonBaseline.ts has the other kind. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { cachedView } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { StratumHazard } from "../contract/fits.ts";
import { type Scans, scanTable } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Guarded } from "../regression/guards.ts";
import type { Point } from "../regression/newton.ts";
import type { CellTotals } from "./efron.ts";
import { ownRisks, type Risks, type StreamedRisks } from "./partialLikelihood.ts";
import { ownRiskSets, type RiskRows, type RiskSets, withOwnStrata } from "./riskSets.ts";
import { streamedOwnRisks } from "./streamedBaseline.ts";

/** Rows in the table's order, whose pairs cannot be ranked. */
type UnsortedRows = RiskRows & Pick<RiskSets, "eventWeight">;

/** A participant's risks at one point, and the totals of the risk sets that it belongs to. */
export interface LocalRisks {
	inMemory(table: StudyTable): readonly [Risks<RiskSets | UnsortedRows>, CellTotals];
	streamed(): Scans<StreamedRisks>;
	/** Present if all organizations share them. */
	readonly totals?: CellTotals;
}

export interface Baselines {
	readonly warnings: readonly Finding[];
	/** Present if the study chose intervals. */
	readonly intervals?: number;
	/** @param isFinal whether the point is the solution, whose risks must be precise */
	at(point: Point, isFinal: boolean): LocalRisks | Steps<ExactSum, LocalRisks>;
	/** Present if the times lie on a public grid. Returns each stratum's cumulative hazard of the mean record. */
	readHazards?(final: LocalRisks): StratumHazard[];
}

/** Each organization computes its own risk sets, so they need no sums. */
export function ownBaselines(pool: Guarded): Baselines {
	const setsOf = cachedView((table) =>
		ownRiskSets(scanTable(withOwnStrata(pool), table).frameOf(table), pool.terms.length),
	);
	const at = (point: Point): LocalRisks => ({
		inMemory: (table) => ownRisks(setsOf(table), point.beta, point.basis),
		streamed: () => streamedOwnRisks(pool, point),
	});
	return { warnings: [], at };
}

/** Breslow's (1974) method for ties is Efron's for a single event that has the weight of all tied ones. */
export function withBreslowTies({ inMemory, streamed, totals }: LocalRisks): LocalRisks {
	const join = (own: CellTotals) => ({ ...own, events: own.events.map((count) => Math.min(count, 1)) });
	return {
		inMemory(table) {
			const [risks, own] = inMemory(table);
			return [risks, join(own)];
		},
		*streamed() {
			const risks = yield* streamed();
			return { ...risks, totals: join(risks.totals) };
		},
		...(totals && { totals: join(totals) }),
	};
}
