/**
 * The interface of a layer rule, which is shared by all backends.
 *
 * Notation in this folder: a is a layer's input, with one example per row. e is the gradient of each
 * example's loss with respect to the layer's output. G is one example's gradient with respect to a parameter
 * tensor, and c is its clipping factor.
 *
 * The sum of c G is formed from a and e without a second backward pass (book-keeping, Bu et al. 2023,
 * arXiv:2210.00038). Where it is cheaper, the norms |G| also come from a and e (ghost norm, Goodfellow 2015,
 * arXiv:1510.01799; Li et al. 2022, arXiv:2110.05679). Otherwise G is instantiated and gives both the norms
 * and the sum.
 *
 * If the unit of privacy is the person, several consecutive rows form one example, and G is the sum of their gradients.
 * Only the parameter gradients join them; norms and factors then have one row per example.
 */
import type { TensorShape } from "../../shapes.ts";
import type { TensorOperations } from "../operations.ts";

/** The operations on a batch, and how its rows form examples. */
export interface Examples<T> {
	readonly ops: TensorOperations<T>;
	readonly rowsPerExample: number;
}

export interface LayerContext<T> extends Examples<T> {
	/** Shape of one example's input. */
	readonly shape: TensorShape;
	readonly input: T;
	readonly parameters: readonly T[];
	/** The next dropout layer's mask; undefined where dropout is off. */
	nextDropoutMask(): T | undefined;
}

/** The output of one layer's forward pass, and its backward pass. */
export interface LayerPass<T> {
	readonly output: T;
	backward(error: T): LayerGradient<T>;
}

export interface LayerGradient<T> {
	/** The error at the layer's input. Called at most once, and not for the first layer. */
	input(): T;
	/** The gradients of the layer's parameters, in order. */
	readonly parameters: readonly ParameterGradient<T>[];
}

/** The gradients of every example with respect to one or several consecutive parameter tensors. */
export interface ParameterGradient<T> {
	/**
	 * |G|^2 per example, [rows, 1]. It underestimates the true value by at most rounding error; see README.md.
	 */
	squaredNorm(): T;
	/** Sum over the examples of c G, or of G; one tensor for each parameter. */
	sum(rows?: RowFactors<T>): T[];
}

/** The weight of each example in a gradient sum. */
export interface RowFactors<T> {
	/** [rows, 1]; 0 for rows that are left out. */
	readonly factor: T;
	/**
	 * [rows, 1]. Rows where this is not finite are dropped. Their values must not reach the sum, because 0
	 * times NaN is NaN.
	 */
	readonly finiteTest: T;
}
