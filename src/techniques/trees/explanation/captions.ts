/** Labels for columns, cells and scores, in the names and units of the schema. */

import { dateText, type Interval, numberText } from "#src/charts/scales.ts";
import { type CategoryName, withCategoryNames } from "#src/data/features/codeNames.ts";
import {
	columnsOf,
	dayOf,
	type FeatureColumn,
	isDated,
	mayBeMissing,
} from "#src/data/features/featureColumns.ts";
import type { DescribedRecords } from "#src/learning/formats/describedRecords.ts";
import type { ColumnBins, TreeModel } from "../model/treeModel.ts";
import type { Cell, Effect } from "./effects.ts";

export const MIN_MISSING_SHARE = 0.02;

/** A share of the records that lies evenly between two codes, or at one if they are equal. */
export interface Stretch {
	readonly from: number;
	readonly to: number;
	readonly share: number;
}

export interface ExplainedBins extends Pick<ColumnBins, "edges" | "shares"> {
	/** The part of a number's or date's bounds that the bins cover, if not all. */
	readonly range?: Interval;
	/** With `range`, the code at which each bin's score holds. By default, it is the middle of the bin. */
	readonly points?: readonly number[];
	/** Where the records lie, if that is known more closely than by the bins. */
	readonly density?: readonly Stretch[] | undefined;
	/** The name of a category's last bin, if that is not "other or missing". */
	readonly lastLabel?: string;
}

/** What the pictures and tables need of a model. A network is probed around measured typical values, or the bounds' middle. */
export interface ExplainedModel extends Pick<TreeModel, "task" | "intercept"> {
	readonly kind: TreeModel["kind"] | "network" | "unmeasured_network" | "boosted_splines";
	/** Whether a regression's score is the logarithm of its prediction. */
	readonly isLogarithmic?: boolean;
	readonly bins: readonly ExplainedBins[];
}

export class Captions<Model extends ExplainedModel = ExplainedModel> {
	readonly model: Model;
	/** A network's effects are smooth, and the records' distribution is unknown. */
	readonly isNetwork: boolean;
	/** Whether effects add to a log hazard ratio. */
	readonly isSurvival: boolean;
	readonly columns: readonly FeatureColumn[];
	/** Whether any label may be a name that this organization has read from its file, and has not shared. */
	readonly hasOwnNames: boolean;
	/** The subject of each output: a class, or the label. */
	readonly outputs: readonly string[];
	/** The quantity that effects add to, such as "the log-odds of outcome = died". */
	readonly score: string;

	/** @param names of the categories that the model knows by their buckets */
	constructor(model: Model, { features, label }: DescribedRecords, names: readonly CategoryName[] = []) {
		this.model = model;
		this.isNetwork = model.kind === "network" || model.kind === "unmeasured_network";
		this.isSurvival = label.kind === "survival";
		this.columns = withCategoryNames(columnsOf(features), names);
		this.hasOwnNames = names.some(({ isOwn }) => isOwn);
		const name = label.kind === "none" ? "value" : label.column;
		this.outputs = label.kind === "class" ? label.classes.slice(-model.intercept.length) : [name];
		this.score = {
			binary: `the log-odds of ${name} = ${this.outputs[0]}`,
			multiclass: `the logit of each class of ${name}`,
			regression: `${model.isLogarithmic ? "the logarithm of " : ""}the predicted ${name}`,
		}[model.task];
		if (label.kind === "survival") this.score = `the log hazard ratio of ${label.event}`;
	}

	/** With its unit. */
	column(place: number): string {
		const column = this.columns[place]!;
		const unit = column.kind === "number" ? column.unit : undefined;
		const isSaid = unit === undefined || column.name.split(/[\s_()[\]]/).includes(unit);
		return isSaid ? column.name : `${column.name} (${unit})`;
	}

	effect({ axes }: Effect): string {
		return axes.map(({ column }) => this.column(column)).join(" × ");
	}

	/** Returns a cell's label, such as "40 to under 50", "surgery" or "missing". */
	cell(place: number, cell: Cell): string {
		const column = this.columns[place]!;
		const { edges, range, points, lastLabel = "other or missing" } = this.model.bins[place]!;
		if (this.isMissing(place, cell)) return column.kind === "category" ? lastLabel : "missing";
		if (column.kind === "category") return cell.bins.map((bin) => column.values[bin]).join(", ");
		if (range !== undefined) {
			const middle = ((edges[cell.bins[0]! - 1] ?? range[0]) + (edges[cell.bins[0]!] ?? range[1])) / 2;
			const code = points?.[cell.bins[0]!] ?? middle;
			return `at ${isDated(column) ? dateText(Math.round(code)) : numberText(code, 4)}`;
		}
		const [from, below] = [edges[cell.bins[0]! - 1], edges[cell.bins.at(-1)!]].map((edge) => {
			if (edge === undefined) return undefined;
			return isDated(column) ? dateText(Math.ceil(edge)) : numberText(edge, 4);
		});
		if (from === undefined && below === undefined) return "any value";
		if (column.kind === "yes-no") return below === undefined ? "yes" : "no";
		if (from === undefined) return `under ${below}`;
		return below === undefined ? `from ${from}` : `${from} to under ${below}`;
	}

	isMissing(place: number, { bins }: Cell): boolean {
		return bins[0] === this.model.bins[place]!.shares.length - 1;
	}

	/**
	 * Whether a cell can occur. The missing-value cell cannot if the column's schema allows no missing values. A network's
	 * is also left out if hardly any record has it, because its weight is then mostly noise and would set the scale. So is
	 * that of boosted splines if too few records had it for their share to be published.
	 */
	isPossible(place: number, cell: Cell): boolean {
		const column = this.columns[place]!;
		const isUnseen = this.model.kind === "boosted_splines" && cell.share === 0;
		const isRare = isUnseen || (this.isNetwork && cell.share < MIN_MISSING_SHARE);
		return (mayBeMissing(column) && !isRare) || !this.isMissing(place, cell);
	}

	/** Returns the bounds of a number or date column as codes, or undefined for other columns. */
	bounds(place: number): Interval | undefined {
		const column = this.columns[place]!;
		const { edges, range } = this.model.bins[place]!;
		if (range !== undefined) return range;
		if (isDated(column)) return [dayOf(column.bounds[0]), dayOf(column.bounds[1])];
		if (column.kind !== "number") return undefined;
		// Bounds that are meant to be far too wide would leave no room for the bins.
		const [first = 0, last = 0] = [edges[0], edges.at(-1)];
		if (column.spacing === undefined || first >= last) return column.bounds;
		const margin = (last - first) / 10;
		return [Math.max(column.bounds[0], first - margin), Math.min(column.bounds[1], last + margin)];
	}
}

/** As +0.25 or -1.5. */
export function signedText(score: number): string {
	return `${score > 0 ? "+" : ""}${numberText(score)}`;
}

export function percentText(share: number): string {
	return share < 0.005 ? "<1%" : `${Math.round(100 * share)}%`;
}
