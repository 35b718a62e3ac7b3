/** The public settings of a pooled evaluation. */

export type PooledQuestion =
	| {
			readonly task: "classification";
			/** The number of predictions of a row: 1 for two classes, and otherwise one for each class. */
			readonly outputs: number;
			/** Ascending. By default, they are round values within the range of the predictions. */
			readonly thresholds?: readonly number[] | undefined;
			/** Whether the one prediction is a score on any scale, such as points, and not a probability. */
			readonly ranksOnly?: boolean | undefined;
	  }
	| { readonly task: "regression" }
	/** Each row has a score, and one predicted risk for each of the ascending horizons. Times are grouped unless `revealTimes`. */
	| {
			readonly task: "survival";
			readonly horizons: readonly number[];
			readonly revealTimes?: boolean | undefined;
	  };

export interface PooledSettings {
	readonly question: PooledQuestion;
	/** No count from 1 to below this follows from the result. */
	readonly smallestCell: number;
	/** The number of subgroups. The default is none. */
	readonly groups?: number | undefined;
}
