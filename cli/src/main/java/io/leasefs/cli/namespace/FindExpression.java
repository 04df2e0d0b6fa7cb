package io.leasefs.cli.namespace;

import io.leasefs.cli.namespace.FindTerms.Term;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Combines the terms of {@code find} with GNU's precedence: groups, not, and, or. */
final class FindExpression {
  private final Deque<Term> terms;
  private final Function<Term, Predicate<FileStatus>> operands;

  private FindExpression(List<Term> terms, Function<Term, Predicate<FileStatus>> operands) {
    this.terms = new ArrayDeque<>(terms);
    this.operands = operands;
  }

  /** Without terms, everything matches. */
  static Predicate<FileStatus> parse(
      List<Term> terms, Function<Term, Predicate<FileStatus>> operands) {
    FindExpression parser = new FindExpression(terms, operands);
    Predicate<FileStatus> whole = terms.isEmpty() ? _ -> true : parser.or();
    if (!parser.terms.isEmpty()) {
      throw invalid("')' has no matching '('");
    }
    return whole;
  }

  static LeaseFsException invalid(String message) {
    return LeaseFsException.invalid(message, "see 'leasefs find --help'");
  }

  private Predicate<FileStatus> or() {
    Predicate<FileStatus> result = and();
    while (take("-or")) {
      result = result.or(and());
    }
    return result;
  }

  private Predicate<FileStatus> and() {
    Predicate<FileStatus> result = not();
    while (take("-and") || !(terms.isEmpty() || isNext("-or") || isNext(")"))) {
      result = result.and(not());
    }
    return result;
  }

  private Predicate<FileStatus> not() {
    if (take("-not")) {
      return not().negate();
    }
    if (take("(")) {
      Predicate<FileStatus> group = or();
      if (!take(")")) {
        throw invalid("'(' has no matching ')'");
      }
      return group;
    }
    if (terms.isEmpty() || isNext("-or") || isNext("-and") || isNext(")")) {
      throw invalid(
          "a condition is missing "
              + (terms.isEmpty() ? "at the end" : "before '" + terms.element().name() + "'"));
    }
    return operands.apply(terms.remove());
  }

  private boolean isNext(String name) {
    return !terms.isEmpty() && terms.element().name().equals(name);
  }

  private boolean take(String name) {
    boolean next = isNext(name);
    if (next) {
      terms.remove();
    }
    return next;
  }
}
