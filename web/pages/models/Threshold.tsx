/** Chooses a threshold. It shows figures only for thresholds at which they were measured. */
import { useState } from "preact/hooks";
import { describeWeights } from "#src/jobs/results/performance/notes.ts";
import { formatEstimate } from "#src/jobs/results/performance/shown.ts";
import { Field, Notice, Section, Stat } from "../../components/index.ts";
import { formatNumber } from "../../format.ts";
import { useAction } from "../../rpc/hooks.ts";
import { Estimate } from "./Estimate.tsx";
import { FormFailure, Warnings } from "./fileFields.tsx";

interface Measured {
	readonly value: number;
	readonly interval: readonly number[];
}

type Row = { readonly threshold: number } & {
	readonly [Key in (typeof FIGURES)[number][0]]?: Measured | undefined;
};

interface Decision {
	readonly threshold: number;
	readonly netBenefit: Measured;
	readonly treatAll: number;
}

/** The figures that a threshold is chosen from. */
export interface Basis {
	/** Such as `spring.csv`. */
	readonly source: string;
	readonly performance: {
		readonly positiveClass?: string | undefined;
		readonly thresholds?: readonly Row[] | undefined;
		readonly decisionCurve?: readonly Decision[] | undefined;
		readonly classes?:
			| readonly { readonly name?: string | undefined; readonly thresholds?: readonly Row[] | undefined }[]
			| undefined;
		readonly isNoised?: boolean | undefined;
		readonly weights?: "persons" | "rows" | undefined;
	};
	readonly warnings?: readonly (string | undefined)[];
	/** Present if the same records can be measured at other thresholds. */
	readonly remeasure?: (thresholds: number[]) => Promise<void>;
}

interface ThresholdProps {
	readonly basis: Basis | undefined;
	/** As it was typed. */
	readonly text: string;
	readonly onChange: (text: string) => void;
}

/** `model.validate` takes no more. */
const MAX_THRESHOLDS = 32;

const FIGURES = [
	["sensitivity", "Sensitivity", "Share of cases that are flagged"],
	["specificity", "Specificity", "Share of non-cases that are not flagged"],
	["positivePredictiveValue", "Positive predictive value", "Share of cases among those flagged"],
	["negativePredictiveValue", "Negative predictive value", "Share of non-cases among those not flagged"],
	["positiveRate", "Share flagged", "Among cases and non-cases combined"],
] as const;

/** Returns undefined unless the text is a number strictly between 0 and 1. */
export function parseThreshold(text: string): number | undefined {
	return Number(text) > 0 && Number(text) < 1 ? Number(text) : undefined;
}

export function ThresholdField({ text, onChange }: Omit<ThresholdProps, "basis">) {
	const isValid = text === "" || parseThreshold(text) !== undefined;
	return (
		<Field
			label="Threshold"
			hint="A row is flagged if its predicted probability is at least this value."
			error={isValid ? undefined : "Enter a number between 0 and 1, such as 0.2."}
		>
			<input
				inputMode="decimal"
				value={text}
				onInput={({ currentTarget }) => onChange(currentTarget.value)}
			/>
		</Field>
	);
}

export function Threshold({ basis, text, onChange }: ThresholdProps) {
	const [classIndex, setClassIndex] = useState(0);
	const { classes = [], thresholds, decisionCurve = [], positiveClass, isNoised } = basis?.performance ?? {};
	const rows = classes[classIndex]?.thresholds ?? thresholds ?? [];
	const measured = rows.map(({ threshold }) => threshold);
	const threshold = parseThreshold(text);
	const row = rows.find((one) => one.threshold === threshold);
	const description = [
		rows.length === 0
			? "Evaluate the model to see how it performs at different thresholds."
			: `Measured on ${basis!.source}.`,
		positiveClass !== undefined && `A case is a row with the label “${positiveClass}”.`,
		...(rows.length > 0 ? describeWeights(basis!.performance) : []),
		rows.length > 0 && `The 95% intervals ${isNoised ? "include the noise" : "are in parentheses"}.`,
	]
		.filter(Boolean)
		.join(" ");
	return (
		<Section title="Choose a threshold" description={description}>
			<Warnings messages={basis?.warnings ?? []} />
			<div class="fields">
				<ThresholdField text={text} onChange={onChange} />
				{classes.length > 0 && (
					<Field label="Class" hint="Rows of this class count as cases.">
						<select
							value={classIndex}
							onChange={({ currentTarget }) => setClassIndex(currentTarget.selectedIndex)}
						>
							{[...classes.keys()].map((at) => (
								<option key={at} value={at}>
									{classes[at]!.name ?? `Class ${at + 1}`}
								</option>
							))}
						</select>
					</Field>
				)}
			</div>
			{measured.length > 0 && (
				<fieldset class="field">
					<legend>Measured thresholds</legend>
					<div class="row">
						{measured.map((one) => (
							<button
								key={one}
								type="button"
								class={one === threshold ? "primary" : ""}
								aria-pressed={one === threshold}
								onClick={() => onChange(String(one))}
							>
								{one}
							</button>
						))}
					</div>
				</fieldset>
			)}
			<div aria-live="polite">
				{row && <Figures row={row} decision={decisionCurve.find((one) => one.threshold === threshold)} />}
				{!row && threshold && measured.length > 0 && (
					<Unmeasured threshold={threshold} measured={measured} remeasure={basis!.remeasure} />
				)}
			</div>
		</Section>
	);
}

function Figures({ row, decision }: { readonly row: Row; readonly decision: Decision | undefined }) {
	const show = (estimate: Measured | undefined) =>
		estimate === undefined ? "Not known" : <Estimate text={formatEstimate(estimate)} />;
	return (
		<div class="stats">
			{FIGURES.map(([key, label, detail]) => (
				<Stat key={key} label={label} value={show(row[key])} detail={detail} />
			))}
			{decision && (
				<Stat
					label="Net benefit"
					value={show(decision.netBenefit)}
					detail={`Compared with ${formatNumber(decision.treatAll)} for flagging all rows and 0 for flagging none`}
				/>
			)}
		</div>
	);
}

function Unmeasured(props: {
	readonly threshold: number;
	readonly measured: readonly number[];
	readonly remeasure: Basis["remeasure"];
}) {
	const { threshold, measured, remeasure } = props;
	const byDistance = measured.toSorted((a, b) => Math.abs(a - threshold) - Math.abs(b - threshold));
	const action = useAction(() => remeasure?.([threshold, ...byDistance].slice(0, MAX_THRESHOLDS)));
	return (
		<div class="stack">
			<Notice tone="neutral">
				No metrics have been computed at a threshold of {threshold}.{" "}
				{!remeasure && "Evaluate the model to compute them at any threshold."}
			</Notice>
			<FormFailure error={action.error} />
			{remeasure && (
				<div class="row">
					<button type="button" aria-disabled={action.isBusy} onClick={() => action.run()}>
						Measure at {threshold}
					</button>
				</div>
			)}
		</div>
	);
}
