/** What a model's page shows first: its metrics, files, curves and model card. */
import {
	hasRareOutcome,
	informative,
	intervalLabel,
	modelCaveat,
} from "#src/techniques/training/evaluation/metricText.ts";
import { labelIn } from "#src/techniques/training/evaluation/qualityText.ts";
import { Figure, Folded } from "../../components/Figure.tsx";
import { Failure, Section, Stat } from "../../components/index.ts";
import { formatCount } from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import { CostStat } from "./Cost.tsx";
import { Estimate } from "./Estimate.tsx";
import { Files } from "./Files.tsx";
import { ModelCard } from "./ModelCard.tsx";
import { lossOf, nameScore, scoreOf, skillOf } from "./metrics.ts";
import { Quality } from "./Quality.tsx";
import type { Model } from "./task.ts";

export function Overview({ model }: { readonly model: Model }) {
	return (
		<>
			<div class="stats">
				{skillOf(model) && (
					<Stat
						label={skillOf(model)!.title}
						value={<Estimate text={skillOf(model)!.text} />}
						detail="95 % interval"
					/>
				)}
				{!model.analysis && labelIn(model)?.kind !== "survival" && (
					<>
						<Stat
							label={nameScore(model)}
							value={<Estimate text={scoreOf(model)} />}
							detail={
								modelCaveat(model) ??
								(!model.tooNoisy &&
									!hasRareOutcome(model) &&
									(model.accuracyInterval ?? model.meanErrorInterval) &&
									intervalLabel(model))
							}
						/>
						<Stat
							label="Test loss"
							value={<Estimate text={lossOf(model)} />}
							detail={informative(model).evaluationLossInterval && intervalLabel(model)}
						/>
					</>
				)}
				<CostStat model={model} />
				<Stat label="Parameters" value={formatCount(model.parameterCount)} />
			</div>
			<Quality
				metrics={model}
				label={labelIn(model)}
				guarantee={model.cost.status === "not_private" ? undefined : model}
			/>
			{may("model.export") && <Files model={model} />}
			{model.evaluatedRounds !== undefined && may("job.figures") && (
				<Curves job={model.job} name={model.name} />
			)}
			<ModelCard markdown={model.card} />
		</>
	);
}

/** The ROC and calibration curves, the importances and the first page of effects start open. */
const OPEN_FIGURES = 3;

function Curves({ job, name }: { readonly job: string; readonly name: string }) {
	const { data, error } = useQuery("job.figures", { job, ownNames: true }, { once: true });
	const figures = (data?.figures ?? []).map((figure, at) => (
		<Figure key={figure.title} figure={figure} name={`${name}-figure-${at + 1}`} />
	));
	if (figures.length === 0 && error === undefined) return null;
	return (
		<Section title="Curves">
			<Failure error={error} />
			<Folded figures={figures} open={OPEN_FIGURES} />
		</Section>
	);
}
