/** The random effects of a linear model, and the coordinates in which one sum measures their variances. */
import { symmetricEigen } from "#src/statistics/eigen.ts";
import { identity, multiply, packedLength } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { StudyTable } from "../contract/table.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import type { Moments } from "../regression/moments.ts";
import { listUnitMatrices } from "./crossProducts.ts";
import type { Grouping } from "./groupings.ts";
import type { LevelSums } from "./levelSums.ts";

/** A column whose coefficient varies between clusters. */
export interface Effect extends Moments {
	readonly name: string;
	/** Returns its value in each complete row. An intercept has no such function. */
	values?(block: StudyTable): Float64Array;
}

export const INTERCEPT: Effect = { name: "(Intercept)", mean: 1, spread: 0 };

export interface Level {
	readonly grouping: Grouping;
	/** The effects within a block are correlated. An intercept is the first of its block. */
	readonly blocks: readonly (readonly Effect[])[];
}

export interface CountedLevel extends Level {
	readonly clusters: number;
}

/** A block's effects are `toStandard` times uncorrelated ones. */
export interface BlockCoordinates {
	/** Leads to the effects of the centered and scaled columns. */
	readonly toStandard: Float64Array;
	/** Leads to the effects of the columns as they are. */
	readonly toOwnScale: Float64Array;
	/** Of the uncorrelated effects, relative to the residual variance. They are below 1, and descend. */
	readonly variances: Float64Array;
}

export function countParameters(
	levels: readonly { readonly blocks: readonly ArrayLike<unknown>[] }[],
): number {
	return sumOf(levels.flatMap(({ blocks }) => blocks.map(({ length }) => packedLength(length))));
}

/**
 * Returns each block's coordinates, in which a typical cluster's own estimate of an effect has a variance of about 1. All
 * sums then have known sizes, whether a variance is large or 0.
 * @param covariances for each block of each level, that of its standardized effects relative to the residual variance
 */
export function findCoordinates(
	levels: readonly CountedLevel[],
	records: number,
	covariances: readonly Float64Array[],
): BlockCoordinates[] {
	const coordinates: BlockCoordinates[] = [];
	const innerVariances = new Map<string, number>();
	for (const { blocks, clusters } of levels)
		for (const block of blocks) {
			const covariance = covariances[coordinates.length]!;
			// An outer cluster's estimate also varies with the effects of the clusters within it.
			const errors = block.map(({ name }) =>
				Math.sqrt(clusters / records + ((innerVariances.get(name) ?? 0) * clusters) / levels[0]!.clusters),
			);
			coordinates.push(diagonalize(block, covariance, errors));
			for (const [j, { name }] of block.entries())
				innerVariances.set(name, covariance[j * block.length + j]!);
		}
	return coordinates;
}

function diagonalize(block: readonly Effect[], covariance: Float64Array, errors: number[]): BlockCoordinates {
	const size = block.length;
	const { values, vectors } = symmetricEigen(
		covariance.map((entry, at) => entry / (errors[Math.floor(at / size)]! * errors[at % size]!)),
	);
	const ratios = values.map((value) => Math.max(value, 0));
	const toStandard = vectors.map((_, at) => {
		const [i, j] = [Math.floor(at / size), at % size];
		return errors[i]! * vectors[j * size + i]! * Math.sqrt(1 + ratios[j]!);
	});
	return {
		toStandard,
		toOwnScale: multiply(standardize(block), toStandard),
		variances: ratios.map((ratio) => ratio / (1 + ratio)),
	};
}

/** Returns the matrix by which a row of the block's columns is multiplied to scale them, and to center them if it can. */
function standardize(block: readonly Effect[]): Float64Array {
	const matrix = identity(block.length);
	const hasIntercept = block[0]!.values === undefined;
	for (const [j, { mean, spread }] of block.entries()) {
		const center = hasIntercept && j > 0 ? mean : 0;
		const scale = Math.sqrt((mean - center) * (mean - center) + spread * spread) || 1;
		matrix[j] = -center / scale;
		matrix[j * block.length + j] = 1 / scale;
	}
	return matrix;
}

/** The columns that follow those of the effects. */
export interface OtherColumns {
	readonly count: number;
	/** As {@link LevelSums.readRows}. */
	readRows(block: StudyTable): (row: number, columns: Float64Array) => number;
}

/** Describes the cross-products of the effects, in their coordinates, and of other columns. */
export function describeLevelSums(
	{ data }: GlmModel,
	levels: readonly Level[],
	coordinates: readonly BlockCoordinates[],
	others: OtherColumns,
): LevelSums {
	const blocks = levels.flatMap((level) => level.blocks);
	const effects = blocks.flat();
	const variances = Float64Array.from(coordinates.flatMap((one) => [...one.variances]));
	let end = 0;
	const summed = levels.map(({ grouping, blocks: own }, depth) => {
		const [start, size] = [end, own.flat().length];
		const derivatives = own.flatMap(({ length }) => {
			end += length;
			return listUnitMatrices(size, end - start - length, end - start);
		});
		return {
			grouping,
			derivatives,
			deviations: variances.slice(start, end).map(Math.sqrt),
			innerParameters: countParameters(levels.slice(0, depth)),
			columns: effects.length - end + others.count,
		};
	});

	const readRows = (table: StudyTable) => {
		const values = effects.map((effect) => effect.values?.(table));
		const [readOthers, rest] = [others.readRows(table), new Float64Array(others.count)];
		return (row: number, columns: Float64Array) => {
			columns.fill(0);
			for (let block = 0, start = 0; block < blocks.length; start += blocks[block++]!.length) {
				const { length } = blocks[block]!;
				const { toOwnScale } = coordinates[block]!;
				for (let i = 0; i < length; i++) {
					const value = values[start + i]?.[row] ?? 1;
					for (let j = 0; j < length; j++) columns[start + j]! += value * toOwnScale[i * length + j]!;
				}
			}
			const weight = readOthers(row, rest);
			columns.set(rest, effects.length);
			return weight;
		};
	};
	return { data, levels: summed, readRows };
}
