/** The benchmark that times each feature through each interface. */
@NullMarked
package io.leasefs.tools.features;

import org.jspecify.annotations.NullMarked;
